// One translation unit for what bounds the work of planning, of patterns and of joins, and for steps in a time zone.
#include "../functions/long_calls.cpp"
#include "../functions/running_call.cpp"
#include "../functions/text/wildcards.cpp"
#include "../functions/time/zoned_steps.cpp"
#include "../passes/coalesce_guards.cpp"
#include "../passes/copy_barriers.cpp"
#include "../passes/open_ranges.cpp"
#include "../rewrites/expansion.cpp"
