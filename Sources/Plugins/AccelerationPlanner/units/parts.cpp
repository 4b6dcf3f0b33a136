// These files are compiled as one translation unit.
#include "../parts/cut.cpp"
#include "../parts/placement.cpp"
#include "../parts/wanted_holders.cpp"
