// One translation unit for the parts of plans that another engine runs.
#include "../remote/delegate.cpp"
#include "../remote/expressions.cpp"
#include "../remote/queries.cpp"
