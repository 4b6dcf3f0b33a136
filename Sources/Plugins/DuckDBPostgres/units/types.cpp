// One translation unit for points, tuple ids, and searches in arrays and ranges.
#include "../functions/types/array_searches.cpp"
#include "../functions/types/points.cpp"
#include "../functions/types/tuple_ids.cpp"
#include "../passes/range_bounds.cpp"
