// Whether stored rows may stand in for their inputs. They are current for a statement that sees each dataset as the
// same snapshot, and each table at the same version. Otherwise they are stale, and serve only a connection that accepts
// their age. Under another definition of an input they serve nobody.
//
// A commit leaves the catalog and its plans as they are, so each execution asks again whether its choices hold.
#include "stored.hpp"

namespace lbx {
using namespace duckdb;

namespace {

bool HasOtherSnapshot(const StoredInput &input, const CatalogEntry &entry) {
	return !input.IsTable() && entry.Cast<RelationEntry>().relation.snapshot != input.rows.lock();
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

uint64_t StoredSet::VersionOf(const StoredInput &input, uint64_t token) const {
	auto table = input.table.lock();
	return table ? version(table->Context(), token) : 0;
}

bool StoredSet::HasSameTables(const ExtractedRows &source, uint64_t token) const {
	return std::all_of(source.inputs.begin(), source.inputs.end(), [&](const StoredInput &input) {
		return !input.IsTable() || (input.version != 0 && input.version == VersionOf(input, token));
	});
}

lbx_stored_inputs StoredSet::Check(const Digest &key, uint64_t now) const {
	auto stored = Find(key);
	if (!stored) {
		return LBX_INPUTS_REDEFINED;
	}
	auto &source = stored->source;
	auto state = source.catalog->State();
	auto result = HasSameTables(source, 0) ? LBX_INPUTS_CURRENT : LBX_INPUTS_HAVE_OTHER_ROWS;
	for (idx_t i = 0; i < source.inputs.size(); i++) {
		auto &input = source.inputs[i];
		auto entry = FindEntry(*state, input.schema, input.name);
		if (!input.IsDefinedAs(entry.get())) {
			return LBX_INPUTS_REDEFINED;
		}
		if (HasOtherSnapshot(input, *entry)) {
			result =
				MaxValue(result, source.parted_input == i ? LBX_INPUTS_HAVE_OTHER_EPOCHS : LBX_INPUTS_HAVE_OTHER_ROWS);
		}
	}
	if (result == LBX_INPUTS_CURRENT && now > stored->current_at) {
		stored->current_at = now;
	}
	return result;
}

StoredChoice::StoredChoice(ClientContext &context, const Description &description, const StoredSubquery *stored,
                           bool has_columns)
	: key(*description.key), is_restricted(FactsState::Of(context)->facts->is_restricted) {
	if (!stored) {
		return;
	}
	auto &inputs = stored->source.inputs;
	serial = stored->rows->serial;
	fits = has_columns && inputs.size() == description.inputs.size();
	has_same_datasets = true;
	for (idx_t i = 0; fits && i < inputs.size(); i++) {
		auto entry = description.inputs[i]->entry;
		fits = inputs[i].IsDefinedAs(entry);
		has_same_datasets &= fits && !HasOtherSnapshot(inputs[i], *entry);
	}
	use = fits ? UseOf(context, *stored, has_same_datasets) : Use::NONE;
	stale_since = use == Use::STALE ? stored->current_at.load() : 0;
}

StoredChoice::Use StoredChoice::UseOf(ClientContext &context, const StoredSubquery &stored,
                                      bool datasets_are_same) const {
	auto state = FactsState::Of(context);
	if (datasets_are_same && state->stored->HasSameTables(stored.source, ScanContext::Of(context)->token)) {
		return Use::CURRENT;
	}
	// A policy reads the rows that it filters, and perhaps others. All of that must be current.
	bool accepts_stale = state->oldest_accepted != 0 && !is_restricted;
	return accepts_stale && stored.current_at >= state->oldest_accepted ? Use::STALE : Use::NONE;
}

bool StoredChoice::Holds(ClientContext &context) const {
	auto state = FactsState::Of(context);
	auto stored = state->stored ? state->stored->Find(key) : nullptr;
	if (!stored || stored->rows->serial != serial) {
		// Rows that were stored since are worth a bind unless their tables alone rule them out.
		return use == Use::NONE && (!stored || UseOf(context, *stored, true) == Use::NONE);
	}
	bool is_too_old = use == Use::STALE && stale_since < state->oldest_accepted;
	return !fits || (UseOf(context, *stored, has_same_datasets) == use && !is_too_old);
}

} // namespace lbx
