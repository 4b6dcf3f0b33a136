// These files are compiled as one translation unit.
#include "../stored/candidates.cpp"
#include "../stored/description.cpp"
#include "../stored/extraction.cpp"
#include "../stored/freshness.cpp"
#include "../stored/interface.cpp"
#include "../stored/sql_text.cpp"
#include "../stored/substitution.cpp"
