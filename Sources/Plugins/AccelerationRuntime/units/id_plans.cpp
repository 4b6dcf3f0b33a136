// These files are compiled as one translation unit.
#include "../id_plans/arrays.cpp"
#include "../id_plans/kernel_requests.cpp"
#include "../id_plans/leaves.cpp"
#include "../id_plans/run.cpp"
#include "../id_plans/shared_parts.cpp"
#include "../id_plans/source.cpp"
