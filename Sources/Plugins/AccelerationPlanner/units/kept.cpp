// These files are compiled as one translation unit.
#include "../kept/kept_binding.cpp"
#include "../kept/plan_copy.cpp"
#include "../kept/reuse.cpp"
#include "../kept/shaped_text.cpp"
