// One translation unit for what dashboards need of datasets: time buckets, bins and row policies.
#include "../postgres/functions/numeric/bins.cpp"
#include "../postgres/functions/time/local_clock.cpp"
#include "../postgres/functions/time/time_buckets.cpp"
#include "../postgres/passes/aggregate_outputs.cpp"
#include "../postgres/passes/buckets.cpp"
#include "../postgres/passes/row_policies.cpp"
#include "../postgres/rewrites/leniencies.cpp"
