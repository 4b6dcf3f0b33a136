// These files are compiled as one translation unit.
#include "../generic/generic_plan.cpp"
#include "../generic/slots.cpp"
