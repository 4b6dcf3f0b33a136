// These files are compiled as one translation unit.
#include "../joins/join_tree.cpp"
#include "../joins/resolver.cpp"
#include "../joins/scan_obstacles.cpp"
#include "../joins/subplans.cpp"
