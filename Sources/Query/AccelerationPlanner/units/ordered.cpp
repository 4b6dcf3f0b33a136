// One translation unit for running ordered rows.
#include "../rows/ordered_source.cpp"
#include "../rows/sort_prefix.cpp"
