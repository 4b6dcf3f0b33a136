// These files are compiled as one translation unit.
#include "../remote/delegate.cpp"
#include "../remote/expressions.cpp"
#include "../remote/queries.cpp"
