// These files are compiled as one translation unit.
#include "../stages/gather.cpp"
#include "../stages/partials.cpp"
#include "../stages/periods.cpp"
#include "../stages/placement.cpp"
#include "../stages/pruning.cpp"
#include "../stages/split.cpp"
#include "../stages/wire.cpp"
