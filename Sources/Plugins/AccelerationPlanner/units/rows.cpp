// These files are compiled as one translation unit.
#include "../rows/first_rows.cpp"
#include "../rows/limits.cpp"
#include "../rows/ordered_rows.cpp"
#include "../rows/rankings.cpp"
