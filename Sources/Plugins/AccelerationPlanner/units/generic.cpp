// These files are compiled as one translation unit.
#include "../generic/generic_plan.cpp"
#include "../pipeline/optimizer_runs.cpp"
#include "../slots/slots.cpp"
