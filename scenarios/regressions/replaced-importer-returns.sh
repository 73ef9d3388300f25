#!/bin/bash
# The target of an atomic slot move hangs when the source has just handed over, and its replica takes over. Redis 8.4 or newer.
. "$(dirname "$0")/servers.sh"
for i in {1..6}; do node "$i" --cluster-node-timeout 2000; done
sleep 1
all=()
for i in {1..6}; do all+=("127.0.0.1:$((port + i))"); done
redis-cli --cluster create "${all[@]}" --cluster-replicas 1 --cluster-yes >/dev/null
sleep 8
id=$(n 3 cluster myid)
replica=$(n 1 cluster nodes | sed -nE "s/.*:([0-9]+)@.* slave $id .*/\1/p")
replica=$((replica - port))
until_ok in_sync $replica
value=$(printf '%02000d' 0)
for k in {1..30000}; do echo "SET {b}$k $value"; done | redis-cli -p $((port + 1)) --pipe >/dev/null

# The source stops while its child sends the snapshot, so that the target hangs before it reads that the slot is its own.
n 3 cluster migration import 3300 3300 >/dev/null
until_ok grep -q "RDB transfer started by pid .* slot migration" "$folder/n1/log"
kill -STOP "${pid[n1]}"
until_ok grep -q "Successfully streamed accumulated buffer" "$folder/n3/log"
kill -STOP "${pid[n3]}"
kill -CONT "${pid[n1]}"

until_ok is_master $replica
sleep 1
written=$(for k in {1..200}; do echo "SET {a}$k v"; done | n $replica | grep -c OK)
kill -CONT "${pid[n3]}"
sleep 8
owner=$(n 1 get '{a}1' | sed 's/.*://')
echo "acknowledged by the successor: $written, left: $(redis-cli -p "$owner" --scan --pattern '{a}*' | wc -l)"
grep -h "New configEpoch" "$folder/n3/log"
