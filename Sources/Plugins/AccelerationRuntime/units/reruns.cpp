// These files are compiled as one translation unit.
#include "../reruns/certainty.cpp"
#include "../reruns/own_tasks.cpp"
#include "../reruns/reruns.cpp"
#include "../small_results/grouping.cpp"
#include "../small_results/joining.cpp"
#include "../small_results/planning.cpp"
#include "../small_results/ranking.cpp"
#include "../small_results/sorting.cpp"
