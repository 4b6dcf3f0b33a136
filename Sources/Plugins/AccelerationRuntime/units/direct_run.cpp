// These files are compiled as one translation unit.
#include "../small_results/direct_run.cpp"
