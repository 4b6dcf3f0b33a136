// These files are compiled as one translation unit.
#include "../changes/checksum.cpp"
#include "../changes/difference.cpp"
#include "../changes/key_history.cpp"
#include "../changes/key_directory.cpp"
#include "../changes/row_groups.cpp"
#include "../changes/row_sets.cpp"
