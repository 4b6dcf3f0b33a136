// DuckDB's C API hands the update callback a constant vector of states as if it had one state per row, and flattens
// input vectors that window operators go on using. So it is given vectors of its own.
#include "lbx_user_aggregate.h"

#include "duckdb/function/aggregate_function.hpp"

void lbx_aggregate_flatten_updates(duckdb_aggregate_function function) {
	auto &aggregate = *reinterpret_cast<duckdb::AggregateFunction *>(function);
	// The same for every function of the C API.
	static const auto update = aggregate.GetStateUpdateCallback();
	aggregate.SetStateUpdateCallback([](duckdb::Vector inputs[], duckdb::AggregateInputData &data, idx_t input_count,
	                                    duckdb::Vector &states, idx_t count) {
		std::vector<duckdb::Vector> own_inputs(inputs, inputs + input_count);
		duckdb::Vector own_states(states);
		own_states.Flatten(count);
		update(own_inputs.data(), data, input_count, own_states, count);
	});
}
