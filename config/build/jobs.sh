#!/usr/bin/env bash
# Prints how many compilers can run at once: one per core, as far as the available memory allows.
# With --spare, prints "yes" if every core can have twice the memory that a compiler needs.
JOB_KB=1500000 # peak of the largest unit

available_kb=$(awk '/^MemAvailable:/ { print $2 }' /proc/meminfo)
# a limit on this cgroup (v2 or v1) or on one of its ancestors counts too
limits=()
for group in "/sys/fs/cgroup$(sed -n 's/^0:://p' /proc/self/cgroup)" "/sys/fs/cgroup/memory$(sed -n 's/^[0-9]*:memory://p' /proc/self/cgroup)"; do
  while [[ $group == /sys/fs/cgroup* ]]; do
    limits+=("$group/memory.max" "$group/memory.limit_in_bytes")
    group=${group%/*}
  done
done
for file in "${limits[@]}"; do
  limit=$(cat "$file" 2>/dev/null)
  if [[ $limit =~ ^[0-9]+$ ]] && ((limit / 1024 < available_kb)); then available_kb=$((limit / 1024)); fi
done

jobs=$((available_kb / JOB_KB))
cores=$(nproc)
if [[ $1 != --spare ]]; then
  echo $((jobs < 1 ? 1 : jobs > cores ? cores : jobs))
elif ((jobs >= 2 * cores)); then
  echo yes
fi
