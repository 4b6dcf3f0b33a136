// Asks the automatic index of one column for the rows of a key set. The request has no expression, so it needs no plan
// of the kernels, and its cost is that of the probes.
#include "Plugins/DuckDBScan/rerun.hpp"
#include "lbx_indexes.h"
#include "operators.hpp"

namespace lbx {
using namespace duckdb;

namespace {

class KeyLookup {
public:
	// Without a context no statement waits for it.
	KeyLookup(ClientContext *context, const Snapshot &rows, column_t column, const vector<idx_t> &wanted)
		: context(context), rows(rows), column(column), budget(context ? ScanBudget::Of(*context) : nullptr) {
		vector<std::pair<uint64_t, uint32_t>> places;
		for (auto [epoch, count] : rows.dataset.epochs) {
			for (uint32_t i = 0; i < count; i++) {
				// An index has the hidden rows too.
				places.emplace_back(rows.Group(0).first_row_id >= 0 ? epoch & ~uint64_t(LBX_HIDDEN_ROWS_MASK) : epoch,
				                    i);
			}
		}
		chunks.reserve(wanted.size());
		for (auto group : places.size() == rows.GroupCount() ? wanted : vector<idx_t>()) {
			if (auto [epoch, ordinal] = places[group]; !rows.IsAbsent(group)) {
				groups.push_back(group);
				chunks.push_back(ChunkOf(rows.Group(group), column, rows.types[column]));
				scans.push_back({epoch, epoch ? ordinal : OpenOrdinalOf(rows, group), rows.Group(group).rows, 0, false,
				                 0, 0, &chunks.back()});
			}
		}
	}

	FoundRows Run(const lbx_kernels &kernels, idx_t distinct, const ScanBindData *scan, const JoinKeySet &keys) {
		auto &type = rows.types[column];
		auto &name = rows.names[column];
		auto signature = Signature(BoundColumnRefExpression(name, type, {0, column}), {});
		lbx_kernel_column described{KindOf(type), signature.c_str(), name.c_str(), distinct};
		auto values = ValuesOf(keys);
		lbx_kernel_filter filter{LBX_FILTER_KEYS, 0, false, 0, 0, values.data(), values.size()};

		auto table = scan ? scan->live.lock() : nullptr;
		auto table_name = table ? scan->schema + "." + scan->name : "";
		lbx_kernel_request request{{this, 1}, &described, scans.data(), &filter, nullptr, nullptr, 1, scans.size(), 1};
		std::tie(request.host.enter, request.host.emit) = std::tuple(Enter, Emit);
		std::tie(request.host.defer_build, request.host.is_warm_up) =
			std::tuple(DeferBuild, !context || IsRerun(*context));
		std::tie(request.filter_signature, request.dataset_rows) = std::tuple("key set", rows.RowCount());
		std::tie(request.table, request.table_name) =
			std::tuple(table ? table->Context() : nullptr, table_name.c_str());
		if (!scans.empty()) {
			kernels.run(kernels.context, rows.dataset.id.c_str(), &request);
		}
		if (failure) {
			std::rethrow_exception(failure);
		}
		for (auto group : groups) {
			rows.CheckMemory(group);
		}
		return std::move(found);
	}

private:
	static vector<lbx_kernel_value> ValuesOf(const JoinKeySet &keys) {
		vector<lbx_kernel_value> values;
		values.reserve(keys.Keys().size());
		for (auto &key : keys.Keys()) {
			auto &text = reinterpret_cast<const string_t &>(key);
			values.push_back(keys.form == JoinKeySet::Form::TEXT
			                     ? lbx_kernel_value{reinterpret_cast<uint64_t>(text.GetData()), text.GetSize()}
			                     : lbx_kernel_value{key.low, key.high});
		}
		return values;
	}

	// No exception passes through Swift.
	template <class BODY>
	static bool Guarded(void *self, BODY body) {
		auto &lookup = *static_cast<KeyLookup *>(self);
		try {
			body(lookup);
			return true;
		} catch (...) {
			lookup.failure = std::current_exception();
			return false;
		}
	}

	static bool Enter(void *self, size_t scan, size_t count) {
		return Guarded(self, [&](KeyLookup &own) {
			if (own.context && own.context->interrupted) {
				throw InterruptException();
			}
			own.rows.Verify(own.groups[scan], {own.column});
			if (own.budget) {
				own.budget->Spend(count);
			}
		});
	}

	static bool Emit(void *self, int64_t scan, size_t, const lbx_kernel_result *result) {
		return Guarded(self, [&](KeyLookup &own) { own.found[own.groups[scan]] = ListedRows(*result); });
	}

	static bool DeferBuild(void *self) {
		auto context = static_cast<KeyLookup *>(self)->context;
		auto state = context ? FactsState::Of(*context) : nullptr;
		return state && state->defers_kernel_builds && (state->has_deferred_kernel_builds = true);
	}

	ClientContext *const context;
	const Snapshot &rows;
	const column_t column;
	const shared_ptr<ScanBudget> budget;
	// For each scan: its row group, and its one chunk.
	vector<lbx_kernel_scan> scans;
	vector<idx_t> groups;
	vector<lbx_kernel_chunk> chunks;
	std::exception_ptr failure;
	FoundRows found;
};

idx_t DistinctValuesOf(const Snapshot &known, const Snapshot &rows, column_t column) {
	auto statistics = known.ColumnStatistics(column);
	return statistics && statistics->GetDistinctCount() ? statistics->GetDistinctCount() : rows.RowCount();
}

} // namespace

bool IsIndexable(const LogicalType &type) {
	auto kind = KindOf(type);
	return JoinKeySet::FormOf(type) != JoinKeySet::Form::HASH && kind != LBX_VALUE_REAL && kind != LBX_VALUE_OPAQUE;
}

FoundRows LookUpKeys(ClientContext &context, const ScanBindData &scan, const Snapshot &rows, column_t column,
                     const JoinKeySet &keys, const vector<idx_t> &groups) {
	return KeyLookup(&context, rows, column, groups)
	    .Run(context.registered_state->Get<Kernels>(Kernels::KEY)->given, DistinctValuesOf(*scan.Known(), rows, column),
	         &scan, keys);
}

} // namespace lbx

bool lbx_snapshot_build_index(const lbx_snapshot *snapshot, uint32_t column, const lbx_kernels *kernels,
                              uint64_t *group) {
	using namespace lbx;
	constexpr idx_t GROUPS_AT_ONCE = 4;
	auto &rows = *snapshot->snapshot;
	try {
		if (!IsIndexable(rows.types[column])) {
			return false;
		}
		duckdb::vector<idx_t> groups;
		for (; *group < rows.GroupCount() && groups.size() < GROUPS_AT_ONCE; ++*group) {
			groups.push_back(*group);
		}
		KeyLookup(nullptr, rows, column, groups)
			.Run(*kernels, DistinctValuesOf(rows, rows, column), nullptr, JoinKeySet(rows.types[column]));
		return *group < rows.GroupCount();
	} catch (const std::exception &) {
		// The statement that reads the damaged rows reports them.
		return false;
	}
}
