// One translation unit for the rewrites that spare rows.
#include "../rows/first_rows.cpp"
#include "../rows/join_sides.cpp"
#include "../rows/limits.cpp"
#include "../rows/ordered_rows.cpp"
#include "../rows/rankings.cpp"
