// One translation unit for to-one joins.
#include "../joins/dimension.cpp"
#include "../joins/join_conditions.cpp"
#include "../joins/join_index.cpp"
#include "../joins/join_tree.cpp"
#include "../joins/lookups.cpp"
#include "../joins/passing_keys.cpp"
#include "../joins/resolver.cpp"
