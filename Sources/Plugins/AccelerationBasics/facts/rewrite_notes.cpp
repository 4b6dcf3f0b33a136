// What EXPLAIN says of a statement's fast paths.
#include "facts.hpp"

namespace lbx {
using namespace duckdb;

bool IsEnabled(ClientContext &context, const char *name) {
	auto state = FactsState::Of(context);
	return !state || state->IsEnabled(name);
}

void NoteRewrite(ClientContext &context, const string &name, const Obstacle &obstacle) {
	constexpr idx_t NOTES_MAX = 32;
	auto state = FactsState::Of(context);
	if (!state || !state->is_rewriting || !state->facts) {
		return;
	}
	auto &notes = state->facts->rewrites;
	auto is_same = [&](auto &note) { return note.name == name && note.obstacle == obstacle; };
	if ((notes.size() < NOTES_MAX || !obstacle) && std::none_of(notes.begin(), notes.end(), is_same)) {
		notes.push_back({name, obstacle, obstacle.Text()});
	}
}

void QueryFacts::ForgetAppliedRewrites(idx_t first) {
	auto is_applied = [](auto &note) { return !note.obstacle; };
	rewrites.erase(std::remove_if(rewrites.begin() + first, rewrites.end(), is_applied), rewrites.end());
}

} // namespace lbx
