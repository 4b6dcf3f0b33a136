// These files are compiled as one translation unit.
#include "../id_plans/builder.cpp"
#include "../id_plans/expressions.cpp"
#include "../id_plans/groups.cpp"
#include "../id_plans/joins.cpp"
#include "../id_plans/placement.cpp"
#include "../id_plans/translator.cpp"
