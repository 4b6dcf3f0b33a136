// One translation unit for running statements again in the background.
#include "../reruns/certainty.cpp"
#include "../reruns/reruns.cpp"
