#!/bin/sh
# One part of a search for defects, on one core. Parts have different ranges of seeds, so they can run anywhere.
#   hunt-part.sh OUT PART FILE --for TIME [OPTION OF `slotscope hunt`]...
# writes a folder for each defect into OUT/part-PART. PART counts from 0. A part that is started again continues.
set -eu
[ $# -ge 5 ] || { sed -n '2,4s/^# \{0,1\}//p' "$0" >&2; exit 2; }
out=$1/part-$2
first=$(($2 * 10000000 + 1))
shift 2
code=0
"${SLOTSCOPE:-slotscope}" hunt "$@" --threads 1 --seeds "$first..$((first + 9999999))" --out "$out" || code=$?
# Exit code 3 means that a defect was found. A scheduler must not take that for a failed job.
[ $code -eq 3 ] || exit $code
