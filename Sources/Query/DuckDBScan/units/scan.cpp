// One translation unit for scans: reading DuckDB's headers takes ten times as long as compiling one of these files.
#include "../decode.cpp"
#include "../decode_packed.cpp"
#include "../decode_values.cpp"
#include "../mask.cpp"
#include "../predicate.cpp"
#include "../scan.cpp"
#include "../scan_groups.cpp"
#include "../statistics.cpp"
