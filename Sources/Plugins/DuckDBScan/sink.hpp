#pragma once
#include "engine.hpp"

namespace lbx {

// Needs an active transaction.
void InstallSink(ClientContext &context);
void RegisterSink(const string &key, const lbx_sink &sink);
void UnregisterSink(const string &key);

// Makes a vector flat at every level. Unlike DuckDB's Flatten it takes constants among the elements of lists.
void FlattenDeep(Vector &column, idx_t count);

} // namespace lbx
