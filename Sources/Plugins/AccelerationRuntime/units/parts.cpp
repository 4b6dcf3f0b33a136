// These files are compiled as one translation unit.
#include "../stages/bound_plans.cpp"
#include "../stages/parts.cpp"
#include "../stages/received_part.cpp"
