// One translation unit for DuckDB's optimizer rules and their guards.
#include "../optimizer/dynamic_filters.cpp"
#include "../optimizer/expressions.cpp"
#include "../optimizer/guard_table.cpp"
#include "../optimizer/joins.cpp"
#include "../optimizer/rules.cpp"
#include "../optimizer/windows.cpp"
#include "../passes/passes.cpp"
#include "../passes/right_joins.cpp"
