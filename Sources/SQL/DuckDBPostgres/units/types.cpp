// One translation unit for points, tuple ids, and searches in arrays and ranges.
#include "../functions/types/array_searches.cpp"
#include "../passes/range_bounds.cpp"
