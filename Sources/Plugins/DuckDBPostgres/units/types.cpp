// One translation unit for points, tuple ids, searches in arrays and ranges, and the order of text search types
// and nested values.
#include "../functions/search/search_order.cpp"
#include "../functions/types/array_searches.cpp"
#include "../functions/types/nested_order.cpp"
#include "../functions/types/points.cpp"
#include "../functions/types/tuple_ids.cpp"
#include "../passes/range_bounds.cpp"
