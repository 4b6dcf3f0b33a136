// One translation unit for running ordered rows.
#include "../rows/ordered_source.cpp"
