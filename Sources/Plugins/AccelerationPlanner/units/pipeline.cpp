// These files are compiled as one translation unit.
#include "../pipeline/driver.cpp"
#include "../pipeline/hooks.cpp"
#include "../pipeline/interface.cpp"
#include "../pipeline/match.cpp"
#include "../pipeline/rewrites.cpp"
#include "../pipeline/search_path_audit.cpp"
