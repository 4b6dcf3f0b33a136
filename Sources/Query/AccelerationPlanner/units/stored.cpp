// One translation unit for stored subqueries.
#include "../stored/candidates.cpp"
#include "../stored/description.cpp"
#include "../stored/digest.cpp"
#include "../stored/extraction.cpp"
#include "../stored/interface.cpp"
#include "../stored/substitution.cpp"
