// These files are compiled as one translation unit.
#include "../aggregates/calendars.cpp"
#include "../aggregates/plain_partials.cpp"
#include "../aggregates/rewrite.cpp"
