// One patch, and the C interface of lbx_patches.h.
// 1. Each input is compared with the version that the stored rows were computed from.
// 2. The rows that went and came are followed up their paths to the keys, in the new versions. A path that exists
//    only in the old ones has a changed row, and the one nearest the key still reaches it.
// 3. The dirty keys are followed down again, and the plan's scans get only the rows on those paths.
// 4. The stored rows of the dirty keys are found. The caller hides them, and appends the plan's.
#include "patch.hpp"
#include "Plugins/AccelerationBasics/changes/difference.hpp"
#include "Plugins/AccelerationBasics/changes/key_directory.hpp"
#include "Plugins/DuckDBScan/audit.hpp"
#include "Plugins/AccelerationRuntime/reruns/own_tasks.hpp"

#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/prepared_statement_data.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// So many rows are read in less time than a build takes to plan.
constexpr idx_t PATCHED_ROWS_MIN = 4096;
// The numbers and keys of rows are held outside the working memory.
constexpr idx_t PATCHED_ROWS_MAX = 4'000'000;
// Comparing a row costs far less than computing with it.
constexpr idx_t COMPARED_ROWS_FOR_EACH_PATCHED = 8;

// Fewer rows make no costly build. Of more rows a sample takes a smaller share.
constexpr idx_t SAMPLED_INPUT_ROWS_MIN = 100'000, SAMPLED_INPUT_ROWS_MAX = 20'000'000;

// Each `stride`th of so many neighbours, which lie in few row groups.
RowSet MiddleRows(const Snapshot &rows, idx_t count, idx_t stride) {
	RowSet result;
	for (idx_t first = (rows.RowCount() - count) / 2, place = first; place < first + count; place += stride) {
		auto group = rows.GroupOf(place);
		if (auto row = place - rows.GroupStart(group); IsVisibleRow(rows.Group(group), row)) {
			result[group].push_back(row);
		}
	}
	return result;
}

// A patch ends with the statement that waits for it.
struct WaitingStatement final : ClientContextState {
	static shared_ptr<WaitingStatement> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<WaitingStatement>("lbx_waiting_statement");
	}

	void OnTaskStart(ClientContext &context) override {
		if (auto own = statement.load(); own && own->IsInterrupted()) {
			context.Interrupt();
		}
	}

	std::atomic<ClientContext *> statement{nullptr};
};

} // namespace

} // namespace lbx

using namespace lbx;

struct lbx_patcher {
	using Inputs = vector<shared_ptr<Snapshot>>;
	// By input; nothing for one that is read whole.
	using Selection = vector<std::optional<RowSet>>;

	void CheckInterrupt() const {
		if (auto waiting = WaitingStatement::Of(context)->statement.load(); waiting && waiting->IsInterrupted()) {
			throw InterruptException();
		}
	}

	// Nothing if the plan would read more than `rows_max`.
	std::optional<Selection> RowsOnPaths(const Inputs &versions, const KeySet &keys, idx_t rows_max) {
		auto &paths = plan->keys.paths;
		Selection selected(versions.size());
		idx_t count = 0;
		for (auto &path : paths) {
			CheckInterrupt();
			KeySet values;
			if (path.parent) {
				auto parent = paths[*path.parent].input;
				AddKeysOfRows(context, *versions[parent], {path.parent_column}, *selected[parent], values);
				values.Seal();
			}
			auto &rows = selected[path.input];
			if (path.own) {
				rows = RowsWithKeys(context, *versions[path.input], *path.own, path.parent ? values : keys,
				                    directories[path.input], rows_max);
			}
			count += rows ? CountRows(*rows) : versions[path.input]->RowCount();
			if (count > rows_max) {
				return {};
			}
		}
		return selected;
	}

	void Pin(const Inputs &versions, const Selection &selected) const {
		ScanContext::Snapshots pinned;
		for (idx_t i = 0; i < versions.size(); i++) {
			pinned[plan->inputs[i].entry->relation.live] =
				Restricted(versions[i], selected[i] ? &*selected[i] : nullptr);
		}
		ScanContext::Of(context)->Pin(std::move(pinned));
	}

	void Unpin() const {
		WaitingStatement::Of(context)->statement = nullptr;
		ScanContext::Of(context)->Pin({});
	}

	// Whole keys keep the joins and groups of a sample as they are. Without a key only the largest input is cut.
	double PinSample(double share) {
		const KeyPath *largest = nullptr;
		idx_t all = 0;
		for (auto &path : plan->keys.paths) {
			auto rows = inputs[path.input]->RowCount();
			bool is_root = !plan->keys.has_key || (path.own && !path.parent);
			largest = is_root && (!largest || rows > inputs[largest->input]->RowCount()) ? &path : largest;
			all += rows;
		}
		if (!largest || all < SAMPLED_INPUT_ROWS_MIN) {
			return 0;
		}
		auto &rows = *inputs[largest->input];
		share = MinValue(share, share * SAMPLED_INPUT_ROWS_MAX / all);
		auto sample = MiddleRows(rows, share * rows.RowCount(), largest->own ? MaxValue(largest->rows, 1.0) : 1);
		std::optional<Selection> selected = Selection(inputs.size());
		if (KeySet keys; largest->own) {
			AddKeysOfRows(context, rows, *largest->own, sample, keys);
			keys.Seal();
			selected = RowsOnPaths(inputs, keys, MinValue(all / 3, PATCHED_ROWS_MAX));
		} else {
			(*selected)[largest->input] = std::move(sample);
		}
		return selected ? (Pin(inputs, *selected), CountRows(*(*selected)[largest->input]) / (rows.RowCount() + 1.0))
		                : 0;
	}

	ClientContext &context;
	const shared_ptr<StoredSet> set;
	const shared_ptr<PatchPlan> plan;
	// Those of the published rows.
	vector<shared_ptr<Snapshot>> inputs;
	std::timed_mutex turn;
	// By input, and of the stored rows.
	std::map<idx_t, KeyDirectory> directories;
	KeyDirectory stored_directory;
};

struct lbx_patch {
	lbx_patch(lbx_patcher &patcher, lbx_patch_request *request)
		: patcher(patcher), request(request), context(patcher.context), paths(patcher.plan->keys.paths),
		  turn(patcher.turn, std::defer_lock) {}

	~lbx_patch() {
		if (turn) {
			patcher.Unpin();
		}
	}

	lbx_patch_status Prepare(uint64_t token, double share_max, uint64_t wait_nanos) {
		stored = TakeTurn(wait_nanos) ? patcher.set->Find(patcher.plan->built.key) : nullptr;
		if (!stored || stored->source.build != patcher.plan->built.build || !ReadInputs(token)) {
			return LBX_PATCH_SKIPPED;
		}
		idx_t all = 0;
		for (auto &path : paths) {
			all += inputs[path.input]->RowCount();
			if (inputs[path.input]->is_partial) {
				return LBX_PATCH_FAILED;
			}
		}
		rows_max = std::clamp<idx_t>(share_max * all, PATCHED_ROWS_MIN, PATCHED_ROWS_MAX);
		if (auto status = FindDirtyKeys(); status != LBX_PATCH_READY) {
			return status;
		}
		return RestrictScans() && FindStoredRows() ? LBX_PATCH_READY : LBX_PATCH_TOO_LARGE;
	}

	bool Commit(shared_ptr<Snapshot> rows, idx_t computed, uint64_t current_at) {
		if (rows && !rows->Retype(source.types)) {
			return false;
		}
		LBX_INVARIANT(!rows || CountNewRowsWithKeys(*rows) == computed, "a patch gives only rows of its dirty keys");
		LBX_INVARIANT(PassesAudit([&] { return EqualsRebuild(rows ? *rows : *stored->rows); }),
		              "patched rows equal those of a whole build");
		shared_ptr<const StoredSubquery> patched(
			new StoredSubquery{source, rows ? rows : stored->rows, MaxValue(current_at, stored->current_at.load())});
		if (view.is_forward && patcher.set->Replace(*stored, patched)) {
			patcher.inputs = inputs;
		}
		if (request) {
			request->result = std::move(patched);
		}
		return true;
	}

	lbx_patch_view view{LBX_PATCH_SKIPPED, false, 0, ""};
	shared_ptr<const StoredSubquery> stored;
	// By the stored row groups that lose rows.
	std::map<idx_t, std::vector<uint64_t>> remaining;

private:
	bool EqualsRebuild(const Snapshot &rows) const {
		idx_t count = 0;
		for (auto &input : inputs) {
			count += input->RowCount();
		}
		if (MaxValue(count, rows.RowCount()) > AUDITED_ROWS_MAX) {
			return true;
		}
		patcher.Pin(inputs, lbx_patcher::Selection(inputs.size()));
		return GivesRows(*patcher.plan, rows);
	}

	bool TakeTurn(uint64_t wait_nanos) {
		constexpr std::chrono::milliseconds STEP(5);
		for (std::chrono::nanoseconds waited(0); !turn.try_lock_for(STEP); waited += STEP) {
			if (uint64_t(waited.count()) >= wait_nanos || (request && request->context.IsInterrupted())) {
				return false;
			}
		}
		context.ClearInterrupt();
		WaitingStatement::Of(context)->statement = request ? &request->context : nullptr;
		return true;
	}

	bool ReadInputs(uint64_t token) {
		source = stored->source;
		auto state = source.catalog->State();
		bool is_forward = true;
		for (idx_t i = 0; i < source.inputs.size(); i++) {
			auto &input = source.inputs[i];
			auto entry = FindEntry(*state, input.schema, input.name);
			if (!input.IsDefinedAs(entry.get())) {
				return false;
			}
			auto &relation = entry->Cast<RelationEntry>().relation;
			if (input.IsTable()) {
				auto snapshot = patcher.set->SnapshotOf(input, token);
				is_forward &= snapshot >= input.snapshot;
				bool is_same = patcher.set->HasSameRows(input, token);
				inputs.push_back(!snapshot ? nullptr : is_same ? patcher.inputs[i] : relation.live->Scan(token));
				input.snapshot = snapshot;
				input.rows = inputs[i];
			} else {
				input.rows = inputs.emplace_back(request ? request->datasets.at(i).lock() : relation.snapshot);
				is_forward &= inputs[i] == relation.snapshot || inputs[i] == patcher.inputs[i];
			}
			if (!inputs[i]) {
				return false;
			}
		}
		view.is_forward = is_forward;
		return true;
	}

	// A path comes after its parent, so backwards each one has heard from all that depend on it.
	lbx_patch_status FindDirtyKeys() {
		vector<std::map<column_t, KeySet>> reached(paths.size());
		for (idx_t i = paths.size(); i-- > 0;) {
			patcher.CheckInterrupt();
			auto &path = paths[i];
			LBX_INVARIANT(!path.parent || *path.parent < i, "a key's path comes after its parent");
			auto &before = *patcher.inputs[path.input], &after = *inputs[path.input];
			auto &columns = patcher.plan->inputs[path.input].columns;
			auto changes = DifferenceOf(before, after, {columns.begin(), columns.end()},
			                            MinValue(rows_max * COMPARED_ROWS_FOR_EACH_PATCHED, PATCHED_ROWS_MAX));
			if (!changes) {
				return LBX_PATCH_TOO_LARGE;
			} else if (changes->IsEmpty() && reached[i].empty()) {
				continue;
			} else if (!path.own) {
				view.relation = source.inputs[path.input].name.c_str();
				return LBX_PATCH_NO_KEY;
			}
			auto &values = path.parent ? reached[*path.parent][path.parent_column] : keys;
			AddKeysOfRows(context, before, *path.own, changes->went, values);
			AddKeysOfRows(context, after, *path.own, changes->came, values);
			for (auto &[column, wanted] : reached[i]) {
				wanted.Seal();
				auto rows = RowsWithKeys(context, after, {column}, wanted, patcher.directories[path.input], rows_max);
				if (!rows) {
					return LBX_PATCH_TOO_LARGE;
				}
				AddKeysOfRows(context, after, *path.own, *rows, values);
			}
		}
		keys.Seal();
		view.keys = keys.Count();
		return view.keys > 0 ? LBX_PATCH_READY : LBX_PATCH_EMPTY;
	}

	bool RestrictScans() {
		auto selected = patcher.RowsOnPaths(inputs, keys, rows_max);
		return selected && (patcher.Pin(inputs, *selected), true);
	}

	KeyColumn StoredKey() const { return {*source.key_column, true}; }

	bool FindStoredRows() {
		auto rows = RowsWithKeys(context, *stored->rows, StoredKey(), keys, patcher.stored_directory, PATCHED_ROWS_MAX);
		for (auto &[group, dirty] : rows.value_or(RowSet())) {
			auto &bits = remaining[group] = VisibleBits(stored->rows->Group(group));
			for (auto row : dirty) {
				bits[row / 64] &= ~(uint64_t(1) << row % 64);
			}
		}
		return rows.has_value();
	}

	// A computed row with another key would now be stored twice.
	idx_t CountNewRowsWithKeys(const Snapshot &rows) const {
		auto &old = *stored->rows;
		auto last_id = old.GroupCount() ? old.FirstRowID(old.GroupCount() - 1) : -1;
		idx_t first = 0;
		while (first < rows.GroupCount() && rows.FirstRowID(first) <= last_id) {
			first++;
		}
		return CountRows(*RowsWithKeys(context, rows, StoredKey(), keys, patcher.stored_directory, SIZE_MAX, first));
	}

	lbx_patcher &patcher;
	lbx_patch_request *const request;
	ClientContext &context;
	const vector<KeyPath> &paths;
	std::unique_lock<std::timed_mutex> turn;
	// Of the patched rows.
	ExtractedRows source;
	vector<shared_ptr<Snapshot>> inputs;
	KeySet keys;
	idx_t rows_max = 0;
};

lbx_patcher *lbx_patcher_make(duckdb_connection builder, const lbx_facts *facts, duckdb_connection connection) {
	auto &context = ContextOf(connection);
	auto state = FactsState::Of(ContextOf(builder));
	auto &built = *facts->facts->extracted;
	auto extraction = make_shared_ptr<Extraction>(Extraction{built.key, built.conditions, built.columns, false});
	extraction->patch = make_shared_ptr<PatchPlan>(PatchPlan{built});
	context.registered_state->GetOrCreate<FactsState>(FactsState::KEY)->extraction = extraction;
	KeepTasksOnOwnThread(context);
	ScanContext::Of(context)->Pin({});
	return new lbx_patcher{context, state->stored, extraction->patch, state->extraction->inputs};
}

const char *lbx_patcher_keep_plan(lbx_patcher *patcher, duckdb_prepared_statement statement) {
	auto &data = *reinterpret_cast<PreparedStatementWrapper *>(statement)->statement->data;
	// It reads nothing by name any more, and a statement that reads the stored rows has proved the definitions by its
	// key.
	data.properties.read_databases.clear();
	data.properties.always_require_rebind = false;
	patcher->plan->is_kept = true;
	patcher->plan->statement = statement;
	return data.physical_plan && !patcher->plan->inputs.empty() ? patcher->plan->key_name.c_str() : nullptr;
}

void lbx_patcher_release(lbx_patcher *patcher) {
	delete patcher;
}

double lbx_patcher_begin_sample(lbx_patcher *patcher, duckdb_connection builder, double share) {
	WaitingStatement::Of(patcher->context)->statement = &ContextOf(builder);
	try {
		auto is_partial = [](auto &rows) { return rows->is_partial; };
		return std::any_of(patcher->inputs.begin(), patcher->inputs.end(), is_partial) ? 0 : patcher->PinSample(share);
	} catch (const std::exception &) {
		return 0;
	}
}

void lbx_patcher_end_sample(lbx_patcher *patcher) {
	patcher->Unpin();
	// Inputs that never change need none.
	patcher->directories.clear();
}

lbx_patch *lbx_patch_begin(lbx_patcher *patcher, lbx_patch_request *request, uint64_t token, double share_max,
                           uint64_t wait_nanos) {
	auto patch = new lbx_patch(*patcher, request);
	try {
		patch->view.status = patch->Prepare(token, share_max, wait_nanos);
	} catch (const InterruptException &) {
		patch->view.status = LBX_PATCH_SKIPPED;
	} catch (const std::exception &) {
		patch->view.status = LBX_PATCH_FAILED;
	}
	return patch;
}

lbx_patch_view lbx_patch_read(const lbx_patch *patch) {
	return patch->view;
}

const uint64_t *lbx_patch_remaining(const lbx_patch *patch, size_t group) {
	auto found = patch->remaining.find(group);
	return found == patch->remaining.end() ? nullptr : found->second.data();
}

duckdb_data_chunk lbx_patch_remaining_rows(const lbx_patch *patch, size_t group, size_t first) {
	try {
		auto own = patch->stored->rows->Group(group);
		if (auto bits = lbx_patch_remaining(patch, group)) {
			own.visible = bits;
		}
		std::vector<sel_t> rows;
		for (auto row = first; row < first + STANDARD_VECTOR_SIZE; row++) {
			if (IsVisibleRow(own, row)) {
				rows.push_back(row);
			}
		}
		auto &types = patch->stored->source.types;
		auto chunk = std::make_unique<DataChunk>();
		chunk->Initialize(Allocator::DefaultAllocator(), types);
		for (idx_t i = 0; i < types.size() && !rows.empty(); i++) {
			Vector values(types[i]);
			DecodeCopy(types[i], own.columns[i], {0, rows.data(), rows.size()}, values);
			// The C interface needs all levels flat.
			VectorOperations::Copy(values, chunk->data[i], rows.size(), 0, 0);
		}
		chunk->SetCardinality(rows.size());
		return reinterpret_cast<duckdb_data_chunk>(chunk.release());
	} catch (const std::exception &) {
		return nullptr;
	}
}

bool lbx_patch_commit(lbx_patch *patch, const lbx_snapshot *rows, uint64_t computed, uint64_t current_at) {
	try {
		return patch->Commit(rows ? rows->snapshot : nullptr, computed, current_at);
	} catch (const std::exception &) {
		return false;
	}
}

void lbx_patch_end(lbx_patch *patch) {
	delete patch;
}
