// Whether stored rows may stand in for their inputs. They are current for a statement that sees each dataset as the
// same snapshot, and each table with the same rows. Otherwise they are stale: they serve a connection that accepts
// their age, and any other asks for a patch. Under another definition of an input they serve nobody.
//
// A commit leaves the catalog and its plans as they are, so each execution asks again whether its choices hold.
#include "Plugins/AccelerationBasics/changes/checksum.hpp"
#include "Plugins/DuckDBScan/audit.hpp"
#include "stored.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Plans hold their rows weakly, and another statement's patch may replace them at any time.
struct ChosenRows final : ClientContextState {
	static constexpr const char *KEY = "lbx_chosen_rows";
	std::multimap<uint64_t, shared_ptr<const StoredSubquery>> by_build;
};

// The audit of a judgement by commit numbers: it compares the rows themselves, as long as a patcher holds the old ones.
bool HasChangedTable(const StoredSet &set, const ExtractedRows &source, uint64_t token) {
	return std::any_of(source.inputs.begin(), source.inputs.end(), [&](const StoredInput &input) {
		auto table = input.table.lock();
		auto before = input.rows.lock();
		if (!table || !before || before->RowCount() > AUDITED_ROWS_MAX ||
		    set.SnapshotOf(input, token) == input.snapshot) {
			return false;
		}
		vector<column_t> columns(before->OwnCount());
		std::iota(columns.begin(), columns.end(), 0);
		auto now = table->Scan(token);
		return now->OwnCount() != columns.size() || ChecksumOf(*before, columns) != ChecksumOf(*now, columns);
	});
}

} // namespace

StoredInput::StoredInput(const ScanBindData &scan)
	: schema(scan.schema), name(scan.name), definition(DatasetDefinition(scan.entry)), rows(scan.snapshot),
	  table(scan.live) {}

bool StoredInput::IsDefinedAs(const CatalogEntry *entry) const {
	if (!IsTable()) {
		return definition == DatasetDefinition(entry);
	}
	auto own = table.lock();
	return own && entry && entry->type == CatalogType::TABLE_ENTRY && entry->Cast<RelationEntry>().relation.live == own;
}

uint64_t StoredSet::SnapshotOf(const StoredInput &input, uint64_t token) const {
	auto table = input.table.lock();
	return table ? snapshot(table->Context(), token) : 0;
}

// At the same commit, or at two that both follow the table's last change.
bool StoredSet::HasSameRows(const StoredInput &input, uint64_t token) const {
	auto table = input.table.lock();
	auto changed = table ? version(table->Context(), token) : 0;
	return input.snapshot != 0 && (changed ? changed <= input.snapshot : SnapshotOf(input, token) == input.snapshot);
}

bool StoredSet::HasSameTables(const ExtractedRows &source, uint64_t token) const {
	return std::all_of(source.inputs.begin(), source.inputs.end(),
	                   [&](const StoredInput &input) { return !input.IsTable() || HasSameRows(input, token); });
}

lbx_stored_inputs StoredSet::Check(const Digest &key, uint64_t now) const {
	auto stored = Find(key);
	if (!stored) {
		return LBX_INPUTS_REDEFINED;
	}
	auto &source = stored->source;
	auto state = source.catalog->State();
	auto result = HasSameTables(source, 0) ? LBX_INPUTS_CURRENT : LBX_INPUTS_HAVE_OTHER_ROWS;
	for (auto &input : source.inputs) {
		auto entry = FindEntry(*state, input.schema, input.name);
		if (!input.IsDefinedAs(entry.get())) {
			return LBX_INPUTS_REDEFINED;
		}
		if (!input.IsTable() && entry->Cast<RelationEntry>().relation.snapshot != input.rows.lock()) {
			result = LBX_INPUTS_HAVE_OTHER_EPOCHS;
		}
	}
	if (result == LBX_INPUTS_CURRENT && now > stored->current_at) {
		stored->current_at = now;
	}
	return result;
}

StoredChoice::StoredChoice(ClientContext &context, const Description &description,
                           shared_ptr<const StoredSubquery> &stored, bool has_columns)
	: key(*description.key), is_restricted(FactsState::Of(context)->facts->is_restricted) {
	if (!stored) {
		return;
	}
	auto &inputs = stored->source.inputs;
	build = stored->source.build;
	fits = has_columns && inputs.size() == description.inputs.size();
	for (idx_t i = 0; fits && i < inputs.size(); i++) {
		fits = inputs[i].IsDefinedAs(description.inputs[i]->entry);
		datasets.push_back(description.inputs[i]->snapshot);
	}
	use = fits ? Choose(context, stored) : Use::NONE;
	serial = stored->rows->serial;
	stale_since = use == Use::STALE ? stored->current_at.load() : 0;
}

bool StoredChoice::IsCurrent(ClientContext &context, const StoredSubquery &stored) const {
	for (idx_t i = 0; i < datasets.size(); i++) {
		auto &input = stored.source.inputs[i];
		if (auto own = datasets[i].lock(); !input.IsTable() && (!own || own != input.rows.lock())) {
			return false;
		}
	}
	auto &set = *FactsState::Of(context)->stored;
	uint64_t token = ScanContext::Of(context)->token;
	if (!set.HasSameTables(stored.source, token)) {
		return false;
	}
	// Without a token the audit may see a later commit, so the set is asked again.
	auto is_right = [&] {
		return !HasChangedTable(set, stored.source, token) || !set.HasSameTables(stored.source, token);
	};
	LBX_INVARIANT(PassesAudit(is_right), "the tables of current stored rows are as they were read");
	return true;
}

StoredChoice::Use StoredChoice::Choose(ClientContext &context, shared_ptr<const StoredSubquery> &stored) const {
	auto state = FactsState::Of(context);
	auto &chosen = context.registered_state->GetOrCreate<ChosenRows>(ChosenRows::KEY)->by_build;
	for (auto [own, end] = chosen.equal_range(build); own != end; own++) {
		if (IsCurrent(context, *own->second)) {
			stored = own->second;
			return Use::CURRENT;
		}
	}
	// A policy reads the rows that it filters, and perhaps others. All of that must be current.
	bool accepts_age = state->oldest_accepted != 0 && !is_restricted && stored->current_at >= state->oldest_accepted;
	bool is_current = IsCurrent(context, *stored);
	if (!is_current && !accepts_age) {
		lbx_patch_request request{context, datasets};
		state->stored->request_patch(key, &request, ScanContext::Of(context)->token);
		if (!request.result || request.result->source.build != build) {
			return Use::NONE;
		}
		std::tie(stored, is_current) = std::tuple(std::move(request.result), true);
	}
	chosen.emplace(build, stored);
	return is_current ? Use::CURRENT : Use::STALE;
}

bool StoredChoice::Holds(ClientContext &context) const {
	auto state = FactsState::Of(context);
	auto stored = state->stored ? state->stored->Find(key) : nullptr;
	if (!stored || stored->source.build != build) {
		return !stored && use == Use::NONE;
	}
	bool is_too_old = use == Use::STALE && stale_since < state->oldest_accepted;
	return !fits ||
	       (Choose(context, stored) == use && !is_too_old && (use == Use::NONE || stored->rows->serial == serial));
}

} // namespace lbx

void lbx_connection_release_stored(duckdb_connection connection) {
	lbx::ContextOf(connection).registered_state->Remove(lbx::ChosenRows::KEY);
}
