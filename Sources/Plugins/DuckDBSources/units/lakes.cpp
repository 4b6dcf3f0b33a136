// These files are compiled as one translation unit.
#include "../lakes/address_guard.cpp"
#include "../lakes/file_pruning.cpp"
#include "../scans/conditions.cpp"
#include "../scans/gate.cpp"
