// These files are compiled as one translation unit.
#include "../stored/key_paths.cpp"
#include "../stored/patch.cpp"
#include "../stored/patch_audit.cpp"
#include "../stored/patch_plan.cpp"
