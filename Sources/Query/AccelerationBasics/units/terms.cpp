// These files are compiled as one translation unit.
#include "../terms/aggregate.cpp"
#include "../terms/merge.cpp"
#include "../terms/numeric_sums.cpp"
#include "../terms/ordering.cpp"
#include "../terms/private_terms.cpp"
#include "../terms/splitter.cpp"
#include "../terms/surrogates.cpp"
#include "../terms/templates.cpp"
