// These files are compiled as one translation unit.
#include "../key_sets/collecting.cpp"
