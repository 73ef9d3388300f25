//! The scorecard is judged by experiments whose truth is known.

use super::*;
use crate::binomial::{quantile_ranks, share_interval};
use crate::bounds::Value;
use crate::measure::Metrics;
use crate::stats::{Summary, sorted};
use engine::base::Rng;
use testkit::sweep;

/// The default of `--trials`.
const TRIALS: usize = 100;

/// What happens in the trials of a made-up variant.
#[derive(Clone, Copy)]
struct Truth {
    /// The shortest downtime, in ms. Others are up to half as long again.
    downtime: f64,
    /// The chances of rare harms.
    no_recovery: f64,
    heavy_loss: f64,
    long_outage: f64,
    /// The chance of losing a few writes.
    light_loss: f64,
}

const CALM: Truth = Truth {
    downtime: 8000.0,
    no_recovery: 0.0,
    heavy_loss: 0.0,
    long_outage: 0.0,
    light_loss: 0.0,
};
const ROUGH: Truth =
    Truth { no_recovery: 0.1, heavy_loss: 0.1, long_outage: 0.1, light_loss: 0.5, ..CALM };

fn fraction(rng: &mut Rng) -> f64 {
    (f64::from(rng.below(1 << 30)) + 0.5) / f64::from(1 << 30)
}

fn trial(truth: Truth, number: usize, rng: &mut Rng) -> TrialRow {
    let mut draw = || fraction(rng);
    let mut downtime = truth.downtime * (1.0 + draw() / 2.0);
    if draw() < truth.long_outage {
        downtime += 60_000.0;
    }
    let mut lost = if draw() < truth.light_loss { (20.0 * draw()).ceil() } else { 0.0 };
    if draw() < truth.heavy_loss {
        lost += (1000.0 + 500.0 * draw()).round();
    }
    let mut values = vec![
        (Metric::Outages, Some(1.0)),
        (Metric::Lost, Some(lost)),
        (Metric::FailedShare, Some(draw() / 5.0)),
        (Metric::Failovers, Some((3.0 * draw()).ceil())),
    ];
    let never_recovers = draw() < truth.no_recovery;
    values.push((Metric::Recovered, Some(f64::from(!never_recovers))));
    let gap = downtime + 2000.0 * draw();
    let times = [
        (Metric::Outage, downtime),
        (Metric::Downtime, downtime),
        (Metric::GapOf("app".into()), gap),
    ];
    for (metric, time) in times {
        if never_recovers {
            values.extend(metric.bound().map(|bound| (bound, Some(20.0 * truth.downtime))));
        }
        values.push((metric, (!never_recovers).then_some(time)));
    }
    let metrics = values.into_iter().map(|(metric, value)| (metric.name(), value)).collect();
    TrialRow { trial: number as u64, metrics, ..TrialRow::default() }
}

/// Runs an experiment, under each of this many faults.
fn review(variants: &[Truth], faults: usize, count: usize, rng: &mut Rng) -> Scorecard {
    let mut trials = Vec::new();
    for &truth in variants.iter().cycle().take(variants.len() * faults) {
        trials.push(Vec::from_iter((0..count).map(|number| trial(truth, number, rng))));
    }
    let mut cases = Vec::new();
    for of_fault in trials.chunks(variants.len()) {
        let variants = of_fault.iter().map(Vec::as_slice).enumerate().collect();
        cases.push(Case { fault: None, variants });
    }
    Scorecard::new(&cases, &[])
}

fn experiment(variants: &[Truth], count: usize, rng: &mut Rng) -> Scorecard {
    review(variants, 1, count, rng)
}

/// Returns whether any row shows a difference between any two variants.
fn is_called_different(scorecard: &Scorecard) -> bool {
    scorecard.rows.iter().any(|row| {
        let pairs =
            row.sides.iter().flat_map(|a| row.sides[..a.variant].iter().map(move |b| (a, b)));
        pairs.flat_map(|(a, b)| row.findings(a, b)).any(|it| it.strength == Strength::Shown)
    })
}

/// Returns the metric that leads, and the variant that is worse in it.
fn lead(scorecard: &Scorecard) -> Option<(Metric, usize)> {
    let Ranking { lead, .. } = rank(&scorecard.judged())?;
    Some((lead.row.metric.clone(), lead.high.variant))
}

/// Returns the share of many experiments for which something holds.
fn share(name: &str, mut holds: impl FnMut(&mut Rng) -> bool) -> f64 {
    let count = sweep::choose(60, 2000);
    let mut rng = Rng::named(1, name);
    let share = (0..count).map(|_| f64::from(holds(&mut rng))).sum::<f64>() / f64::from(count);
    println!("{name}: {:.1}% of {count}", 100.0 * share);
    share
}

#[test]
#[ignore = "slow: .ci/run long"]
fn equal_variants_are_called_different_in_at_most_one_experiment_of_twenty() {
    // The numbers of variants, of faults and of trials.
    let shapes = [(2, 1, TRIALS), (2, 1, 12), (4, 1, 20), (2, 1, 3), (2, 1, 400), (2, 9, TRIALS)];
    let mut shares = Vec::new();
    for &(variants, faults, trials) in sweep::choose(&shapes[..3], &shapes) {
        for (kind, truth) in [("calm", CALM), ("rough", ROUGH)] {
            let name = format!("{variants} equal {kind} variants, {faults} x {trials} trials");
            let equal = vec![truth; variants];
            shares.push(share(&name, |rng| {
                is_called_different(&review(&equal, faults, trials, rng))
            }));
        }
    }
    // The sample is too small to judge each shape on its own.
    let mean = shares.iter().sum::<f64>() / shares.len() as f64;
    let highest = shares.iter().copied().fold(0.0, f64::max);
    assert!(sweep::choose(mean, highest) <= 0.05, "{shares:?}");
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_harm_in_a_tenth_of_the_trials_leads_although_its_side_is_usually_faster() {
    let faster = Truth { downtime: 7000.0, ..CALM };
    let noisy = Truth { light_loss: 0.5, ..CALM };
    for (name, metric, harmful, harmless) in [
        ("no recovery", Metric::NoRecovery, Truth { no_recovery: 0.1, ..faster }, CALM),
        ("lost writes", Metric::Lost, Truth { heavy_loss: 0.1, ..faster }, CALM),
        ("a few lost writes", Metric::Lost, Truth { light_loss: 0.1, ..faster }, CALM),
        ("heavy among light losses", Metric::Lost, Truth { heavy_loss: 0.1, ..noisy }, noisy),
        ("long outage", Metric::Downtime, Truth { long_outage: 0.1, ..faster }, CALM),
    ] {
        let leads = |rng: &mut Rng| {
            lead(&experiment(&[harmless, harmful], TRIALS, rng)) == Some((metric.clone(), 1))
        };
        assert!(share(name, leads) >= 0.95, "{name}");
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn trials_that_never_recover_on_either_side_do_not_hide_a_longer_downtime() {
    let quick = Truth { downtime: 2000.0, no_recovery: 0.4, ..CALM };
    let slow = Truth { downtime: 15_000.0, ..quick };
    let is_worse = |rng: &mut Rng| {
        let scorecard = experiment(&[quick, slow], 200, rng);
        let row = scorecard.rows_of(&Metric::Downtime)[0];
        row.verdict(&row.sides[1]) == Some(Verdict::Worse)
    };
    assert!(share("slower beside no recovery", is_worse) >= 0.95);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_trials_that_would_tell_usually_do() {
    let harmful = Truth { no_recovery: 0.1, ..CALM };
    let verdict = |trials: usize, rng: &mut Rng| {
        let scorecard = experiment(&[CALM, harmful], trials, rng);
        scorecard.rows[0].verdict(&scorecard.rows[0].sides[1])
    };
    let tells = |rng: &mut Rng| loop {
        if let Some(Verdict::CannotTell(Some(trials))) = verdict(40, rng) {
            break verdict(trials, rng) == Some(Verdict::Worse);
        }
    };
    assert!(share("told by more trials", tells) >= 0.75);
}

#[test]
fn the_best_of_several_variants_is_found_harm_by_harm_and_its_price_is_named() {
    let fast = Truth { downtime: 2000.0, ..CALM };
    let slow = Truth { downtime: 20_000.0, ..CALM };
    let variants = [Truth { heavy_loss: 0.5, ..fast }, slow, CALM];
    let scorecard = experiment(&variants, 60, &mut Rng::named(1, "best"));
    let ranking = rank(&scorecard.judged()).expect("a difference");
    assert_eq!(ranking.best, [2]);
    assert_eq!((&ranking.lead.row.metric, ranking.lead.high.variant), (&Metric::Lost, 0));
    let price = scorecard.trade_off(&ranking).expect("a trade-off").price;
    assert_eq!((&price.row.metric, price.low.variant), (&Metric::Downtime, 0));
}

/// Compares variants whose trials are all alike.
fn steady<const N: usize>(variants: [&[(Metric, f64)]; N]) -> Scorecard {
    let trials = variants.map(|values| {
        let mut metrics = Metrics::from_iter([(Metric::Outage.name(), Some(0.0))]);
        metrics.extend(values.iter().map(|(metric, value)| (metric.name(), Some(*value))));
        let row = |trial| TrialRow { trial, metrics: metrics.clone(), ..TrialRow::default() };
        Vec::from_iter((0..20).map(row))
    });
    let variants = trials.iter().map(Vec::as_slice).enumerate().collect();
    Scorecard::new(&[Case { fault: None, variants }], &[])
}

fn price(scorecard: &Scorecard) -> Option<Metric> {
    Some(scorecard.trade_off(&rank(&scorecard.judged())?)?.price.row.metric.clone())
}

#[test]
fn a_moment_of_downtime_does_not_outrank_seconds_of_a_lesser_harm() {
    let scorecard = steady([
        &[(Metric::Downtime, 0.0), (Metric::ReshardTime, 2500.0)],
        &[(Metric::Downtime, 80.0), (Metric::ReshardTime, 100.0)],
    ]);
    assert_eq!(lead(&scorecard), Some((Metric::ReshardTime, 0)));
    assert_eq!(price(&scorecard), Some(Metric::Downtime));
}

#[test]
fn latency_can_be_the_price_of_safe_writes() {
    let scorecard = steady([
        &[(Metric::Lost, 30.0), (Metric::LatencyMedian, 0.5)],
        &[(Metric::Lost, 0.0), (Metric::LatencyMedian, 10.0)],
    ]);
    assert_eq!(price(&scorecard), Some(Metric::LatencyMedian));
}

#[test]
fn what_most_trials_pay_is_a_price_although_those_that_never_recover_fill_the_mean() {
    let risky = Truth { downtime: 4000.0, no_recovery: 0.2, ..CALM };
    let scorecard = experiment(&[risky, CALM], TRIALS, &mut Rng::named(1, "price"));
    assert_eq!(lead(&scorecard), Some((Metric::NoRecovery, 0)));
    assert_eq!(price(&scorecard), Some(Metric::Downtime));
}

#[test]
fn a_trade_off_has_two_variants_so_that_no_third_one_seems_free_of_both_harms() {
    let scorecard = steady([
        &[(Metric::Lost, 600.0), (Metric::LatencyMedian, 0.4)],
        &[(Metric::Lost, 16.0), (Metric::LatencyMedian, 0.5)],
        &[(Metric::Lost, 0.0), (Metric::LatencyMedian, 17.0)],
    ]);
    let ranking = rank(&scorecard.judged()).expect("a difference");
    let TradeOff { gain, price } = scorecard.trade_off(&ranking).expect("a trade-off");
    let sides = [gain.high, gain.low, price.high, price.low];
    assert_eq!(sides.map(|side| side.variant), [1, 2, 2, 1]);
}

#[test]
fn lost_writes_can_be_the_price_of_recovering() {
    let scorecard = steady([
        &[(Metric::OutageAtLeast, 60_000.0), (Metric::Recovered, 0.0), (Metric::Lost, 0.0)],
        &[(Metric::Lost, 150.0)],
    ]);
    assert_eq!(lead(&scorecard), Some((Metric::NoRecovery, 0)));
    assert_eq!(price(&scorecard), Some(Metric::Lost));
}

#[test]
fn requests_that_hang_are_no_better_than_those_that_fail() {
    // Requests only hang in a trial that has not recovered, whose counts are lower bounds.
    let sent = [(Metric::Outages, 1.0), (Metric::Recovered, 0.0), (Metric::WritesSent, 1000.0)];
    let failing = [(Metric::WritesAcked, 990.0), (Metric::FailedRequests, 10.0)];
    let hanging = [(Metric::WritesAcked, 960.0), (Metric::FailedRequests, 0.0)];
    let scorecard = steady([&[&sent[..], &failing].concat(), &[&sent[..], &hanging].concat()]);
    let [row] = scorecard.rows_of(&Metric::FailedRequests)[..] else { panic!("one row") };
    assert_eq!(Vec::from_iter(row.sides.iter().map(Side::mean)), [10.0, 0.0]);
    assert!(row.excess(0, 1).is_none());
}

#[test]
fn lost_writes_are_not_failed_requests() {
    let scorecard = steady([
        &[(Metric::FailedRequests, 1250.0), (Metric::Lost, 3250.0)],
        &[(Metric::FailedRequests, 4500.0), (Metric::Lost, 0.0)],
    ]);
    let [row] = scorecard.rows_of(&Metric::FailedRequests)[..] else { panic!("one row") };
    assert_eq!(Vec::from_iter(row.sides.iter().map(Side::mean)), [1250.0, 4500.0]);
    assert_eq!(lead(&scorecard), Some((Metric::Lost, 0)));
    assert_eq!(price(&scorecard), Some(Metric::FailedRequests));
}

#[test]
fn a_trial_that_never_recovers_counts_as_the_longest_in_a_median() {
    let median = |endless: u64| {
        let amount = |trial: u64| {
            let never_recovers = trial < endless;
            let value =
                if never_recovers { Value::AtLeast(120.0) } else { Value::Exact(trial as f64) };
            Amount {
                trial,
                value,
                pause: 0.0,
                lost_writes: 0.0,
                never_recovers,
                is_final: !never_recovers,
            }
        };
        let trials = (0..9).map(amount).collect();
        Side { variant: 0, point: 0, trials, has_run: true, has_formed: true }.typical()
    };
    assert_eq!(median(4), Some(Value::Exact(8.0)));
    assert_eq!(median(5), Some(Value::AtLeast(120.0)));
}

#[test]
fn a_steady_but_tiny_difference_is_none() {
    let trials = |downtime: f64| {
        let mut rng = Rng::named(1, "same seeds");
        Vec::from_iter((0..TRIALS).map(|it| trial(Truth { downtime, ..CALM }, it, &mut rng)))
    };
    let [before, after] = [8000.0, 8150.0].map(trials);
    let case = Case { fault: None, variants: vec![(0, &before[..]), (1, &after[..])] };
    assert_eq!(lead(&Scorecard::new(&[case], &[])), None);
}

/// Returns the chance of each number of hits.
fn binomial(trials: usize, chance: f64) -> Vec<f64> {
    let mut chances = vec![0.0; trials + 1];
    chances[0] = 1.0;
    for done in 1..=trials {
        for hits in (0..=done).rev() {
            let from_below = if hits > 0 { chances[hits - 1] * chance } else { 0.0 };
            chances[hits] = chances[hits] * (1.0 - chance) + from_below;
        }
    }
    chances
}

#[test]
fn the_interval_of_a_share_holds_for_every_number_of_trials_and_every_truth() {
    let mut least: f64 = 1.0;
    for trials in sweep::every(17, 3..=200) {
        let intervals = Vec::from_iter((0..=trials).map(|hits| share_interval(hits, trials)));
        for truth in sweep::every(7, 1..200).into_iter().map(|it| f64::from(it) / 200.0) {
            let outcomes = intervals.iter().zip(binomial(trials, truth));
            let held: f64 = outcomes.filter(|(it, _)| it.holds(truth)).map(|(_, it)| it).sum();
            assert!(held >= 0.95, "{trials} trials with a chance of {truth}: {held}");
            least = least.min(held);
        }
    }
    println!("intervals of shares hold in at least {:.1}%", 100.0 * least);
}

#[test]
fn the_intervals_of_quantiles_hold_as_often_as_they_say() {
    let count = sweep::choose(300, 20_000);
    // Each turns a fraction into a value, and so a quantile into its true value.
    let shapes: [fn(f64) -> f64; 3] =
        [|x| 1.0 / (1.0 - x), |x| if x < 0.85 { 8.0 + x } else { 62.0 + x }, |x| (3.0 * x).floor()];
    let mut rng = Rng::named(1, "quantiles");
    for trials in sweep::every(3, [3, 4, 5, 6, 8, 10, 17, 20, 35, 36, 100]) {
        for shape in shapes {
            let mut held = [0_usize; 2];
            for _ in 0..count {
                let values = Vec::from_iter((0..trials).map(|_| shape(fraction(&mut rng))));
                let summary = Summary::of_sorted(&sorted(&values), trials).expect("values");
                held[0] += usize::from(summary.median_interval.holds(shape(0.5)));
                held[1] += usize::from(summary.p90_interval.holds(shape(0.9)));
            }
            for (held, q) in held.into_iter().zip([0.5, 0.9]) {
                let stated = quantile_ranks(trials, q).confidence;
                let seen = held as f64 / f64::from(count);
                // Four standard errors of this simulation.
                let error = 4.0 * (stated * (1.0 - stated) / f64::from(count)).sqrt();
                println!("q {q} of {trials} trials: says {stated}, holds {seen}");
                assert!(seen >= stated - error, "q {q} of {trials} trials: {seen} < {stated}");
            }
        }
    }
}

#[test]
fn in_a_review_more_failed_requests_are_worse_unless_they_replace_lost_writes() {
    let variant = |failed: f64, lost: f64| {
        let values =
            [(Metric::Recovered, 1.0), (Metric::FailedRequests, failed), (Metric::Lost, lost)];
        let metrics = Metrics::from_iter(values.map(|(metric, n)| (metric.name(), Some(n))));
        let row = |trial| TrialRow { trial, metrics: metrics.clone(), ..TrialRow::default() };
        Vec::from_iter((0..20).map(row))
    };
    let before = variant(100.0, 300.0);
    for (failed, lost, is_worse) in
        [(300.0, 100.0, false), (400.0, 100.0, true), (110.0, 300.0, true)]
    {
        let after = variant(failed, lost);
        let fault = StandardFault::find("partition");
        let case = Case { fault, variants: vec![(0, &before[..]), (1, &after[..])] };
        let scorecard = Scorecard::new(&[case], &[]);
        assert_eq!(scorecard.first_worse().is_some(), is_worse, "{failed} failed, {lost} lost");
    }
}
