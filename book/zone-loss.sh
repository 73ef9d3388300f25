#!/bin/sh
# Prints the tables of book/src/large-clusters.md, and draws its chart. All figures come from
# `slotscope lab`. Usage: book/zone-loss.sh [PROGRAM]. Needs jq, gnuplot, and an hour or more
# of processor time. The trials are kept in target/zone-loss, so it can be continued.
set -eu
program=$(realpath "${1:-target/release/slotscope}")
cd "$(dirname "$0")/.."
work=target/zone-loss
mkdir -p "$work"

# outages NAME TRIALS OPTION...: prints the median, the shortest and the longest outage in seconds,
# and the number of trials that have not recovered. Those are left out of the other figures.
outages() {
    folder=$work/$1
    trials=$2
    shift 2
    # Exit code 1 means that some trials have not recovered.
    "$program" lab benches/zone-loss.toml --trials "$trials" "$@" --out "$folder" --resume >/dev/null || [ $? = 1 ]
    jq -rs '([.[].metrics | select(.recovered == 1) | .outage / 1000] | sort) as $all | ($all | length) as $n
        | [($all[($n - 1) / 2 | floor] + $all[$n / 2 | floor]) / 2, $all[0], $all[-1], length - $n] | join(" ")' \
        "$folder/trials-0-of-1.jsonl"
}

cell() {
    awk '{ printf " %.0f s%s%s |", $1, ($3 - $2 >= 1 ? sprintf(" (%.0f to %.0f)", $2, $3) : ""), ($4 ? "; " $4 " not recovered" : "") }'
}

for rules in "" election.failed-master-rank=no election.reset-by-rival=no election.none-for-best=no \
    "election.failed-master-rank=no --set election.reset-by-rival=no"; do
    printf '| %s |' "$rules"
    # shellcheck disable=SC2086 # the last one has two settings
    outages "rules $rules" 20 --set masters=100 --version valkey-9.1 ${rules:+--set $rules} | cell
    echo
done

rm -f "$work"/*.dat
for size in 100:20 200:20 500:5 1000:2 2000:1; do
    nodes=${size%:*}
    printf '| %s | %s |' "$nodes" "${size#*:}"
    for version in redis-8.8 valkey-9.1; do
        figures=$(outages "$version-$nodes" "${size#*:}" --set masters=$((nodes / 2)) --version $version)
        echo "$nodes $figures" >>"$work/$version.dat"
        echo "$figures" | cell
    done
    echo
done

gnuplot <<END
set terminal svg size 720,400 dynamic font "sans-serif,14" background "white"
set output "book/src/images/zone-loss.svg"
set title "Time without writes after one of three zones has lost power"
set xlabel "nodes"
set ylabel "outage in seconds"
set logscale x
set xrange [85:2400]
set yrange [0:*]
set xtics ("100" 100, "200" 200, "500" 500, "1,000" 1000, "2,000" 2000) nomirror
set ytics nomirror
set border 3
set grid ytics linetype 1 linecolor "#e0e0e0"
set key below title "median, shortest and longest trial"
plot "$work/redis-8.8.dat" using 1:2:3:4 with yerrorlines linewidth 2 pointtype 7 linecolor "#d55e00" title "Redis 8.8", \\
    "$work/valkey-9.1.dat" using 1:2:3:4 with yerrorlines linewidth 2 pointtype 5 linecolor "#0072b2" title "Valkey 9.1"
END
