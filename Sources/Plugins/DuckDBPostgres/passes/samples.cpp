// A sample without REPEATABLE has other rows in each statement. DuckDB draws its seed as it builds the physical plan,
// so a kept plan would repeat them. Here the seed is drawn as state that planning has read, which no kept plan
// outlives.
#include "passes.hpp"
#include "Plugins/DuckDBScan/dependencies.hpp"
#include "Plugins/DuckDBScan/replay.hpp"
#include "Plugins/DuckDBScan/walks.hpp"

#include "duckdb/common/random_engine.hpp"
#include "duckdb/planner/operator/logical_sample.hpp"

namespace lbx {
using namespace duckdb;

void SeedSamples(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	vector<SampleOptions *> samples;
	EachOperator(*plan, [&](LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_SAMPLE &&
		    !op.Cast<LogicalSample>().sample_options->seed.IsValid()) {
			samples.push_back(op.Cast<LogicalSample>().sample_options.get());
		}
	});
	if (samples.empty()) {
		return;
	}
	NoteStateRead(input.context, LBX_STATE_CHANCE);
	uint32_t seed = RandomEngine::Get(input.context).NextRandomInteger();
	// A query that runs again for the answers of its functions must meet the same rows.
	if (auto replay = Replay::Of(input.context)) {
		seed = replay->Seed(seed);
	}
	RandomEngine seeds(seed);
	for (auto sample : samples) {
		sample->SetSeed(seeds.NextRandomInteger());
	}
}

} // namespace lbx
