// These files are compiled as one translation unit.
#include "../parts/cut.cpp"
#include "../parts/search.cpp"
#include "../parts/wanted_holders.cpp"
