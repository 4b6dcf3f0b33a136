// One translation unit for collations.
#include "../functions/text/collation_keys.cpp"
#include "../passes/collation_catalog.cpp"
#include "../passes/collations.cpp"
