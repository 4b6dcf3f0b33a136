// One translation unit for what dashboards need of datasets: time buckets, bins and row policies.
#include "../functions/numeric/bins.cpp"
#include "../functions/time/local_clock.cpp"
#include "../functions/time/time_buckets.cpp"
#include "../passes/aggregate_outputs.cpp"
#include "../passes/buckets.cpp"
#include "../passes/row_policies.cpp"
#include "../rewrites/leniencies.cpp"
#include "../drafts.cpp"
