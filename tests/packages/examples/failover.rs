use std::{thread, time::Duration};

use redis::{RedisResult, cluster::ClusterClient, cmd};
use slotscope_deployment::Deployment;

#[test]
fn replicated_writes_survive_a_failover() -> Result<(), Box<dyn std::error::Error>> {
    let cluster = Deployment::start(&[])?;
    let client = ClusterClient::new([format!("redis://{}", cluster.address("n2")?)])?;
    let mut connection = client.get_connection()?;

    let writer = thread::spawn(move || {
        let mut write = |i: &u32| -> RedisResult<bool> {
            cmd("SET").arg(format!("key:{i}")).arg(i).exec(&mut connection)?;
            cmd("WAIT").arg(1).arg(100).query(&mut connection)
        };
        // A write that fails may be lost.
        (0..1000).filter(|i| write(i).unwrap_or(false)).collect::<Vec<_>>()
    });
    thread::sleep(Duration::from_millis(100));
    cluster.kill("n1")?;
    cluster.step("30s")?;
    let replicated = writer.join().expect("the writer ends");

    assert!(!replicated.is_empty());
    let mut connection = client.get_connection()?;
    for i in replicated {
        let found: u32 = cmd("GET").arg(format!("key:{i}")).query(&mut connection)?;
        assert_eq!(found, i);
    }
    Ok(())
}
