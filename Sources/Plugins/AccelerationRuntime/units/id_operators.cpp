// These files are compiled as one translation unit.
#include "../id_plans/aggregates.cpp"
#include "../id_plans/domains.cpp"
#include "../id_plans/expressions.cpp"
#include "../id_plans/joins.cpp"
#include "../id_plans/windows.cpp"
