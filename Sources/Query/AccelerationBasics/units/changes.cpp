// These files are compiled as one translation unit.
#include "../changes/difference.cpp"
#include "../changes/row_sets.cpp"
