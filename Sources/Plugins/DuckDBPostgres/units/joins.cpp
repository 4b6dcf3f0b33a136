// One translation unit for how joins, subqueries and keyed scans find their rows.
#include "../optimizer/index_keys.cpp"
#include "../optimizer/listed_values.cpp"
#include "../optimizer/residual_hash_join.cpp"
#include "../optimizer/residual_joins.cpp"
#include "../passes/correlation_first.cpp"
#include "../passes/samples.cpp"
#include "../passes/series_order.cpp"
