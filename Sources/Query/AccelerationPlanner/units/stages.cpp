// One translation unit for the stages that shards run.
#include "../stages/gather.cpp"
#include "../stages/partials.cpp"
#include "../stages/periods.cpp"
#include "../stages/pruning.cpp"
#include "../stages/run.cpp"
#include "../stages/split.cpp"
#include "../stages/wire.cpp"
