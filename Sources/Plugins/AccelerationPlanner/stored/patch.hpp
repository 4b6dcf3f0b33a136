// Stored rows follow their inputs by patches (ADR 0050). patch_plan.cpp plans them, and patch.cpp prepares each.
#pragma once
#include "Plugins/AccelerationRuntime/reruns/reruns.hpp"
#include "key_paths.hpp"
#include "stored.hpp"

namespace lbx {

struct PatchPlan {
	struct Input {
		// What the plan scans in the input's place.
		shared_ptr<RelationEntry> entry;
		// Those on which the result depends.
		std::set<column_t> columns;
	};

	const ExtractedRows built;
	// Empty until it is bound.
	vector<Input> inputs;
	KeyPaths keys;
	string key_name;
	bool is_kept = false;
	// For audits: the kept plan, and what SQL determines of its rows.
	duckdb_prepared_statement statement = nullptr;
	Certainty certainty;
};

// The columns that are worth passing up to the top of a subquery, to choose its key among them.
std::set<Digest> KeyCandidates(Description &description, duckdb::LogicalOperator &plan);
// The one of `columns` that needs the fewest rows of the inputs. Those in `stored` are stored in any case.
std::optional<Digest> ChoosePatchKey(duckdb::LogicalOperator &plan, const std::map<Digest, Bound> &columns,
                                     const vector<Digest> &stored, const vector<ScanBindData *> &inputs);
// Turns the plan that gives `rows` into that of `patch`. Throws if they are not the rows that were built.
void PlanPatches(RuleContext &context, const ExtractedRows &rows, vector<ScanBindData *> inputs, PatchPlan &patch);
// patch_audit.cpp. Whether the plan gives these rows over the inputs that are pinned. Throws if it fails.
bool GivesRows(const PatchPlan &patch, const Snapshot &rows);

} // namespace lbx
