// One translation unit for collations.
#include "../functions/text/collated_case.cpp"
#include "../functions/text/collation_keys.cpp"
#include "../functions/text/strcoll_keys.cpp"
#include "../passes/case_calls.cpp"
#include "../passes/collation_catalog.cpp"
#include "../passes/collations.cpp"
