// One translation unit for derived relations.
#include "../derived/calendars.cpp"
#include "../derived/collector.cpp"
#include "../derived/subplans.cpp"
