// These files are compiled as one translation unit.
#include "../operators/host.cpp"
#include "../operators/ordered_source.cpp"
#include "../operators/sort_prefix.cpp"
#include "../operators/sorted_rows.cpp"
