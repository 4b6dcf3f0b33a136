// These files are compiled as one translation unit.
#include "../narrow/key_sets.cpp"
#include "../narrow/restrictions.cpp"
#include "../narrow/scan_shares.cpp"
