// A subquery is built by binding a statement that has it, and keeping that part of the plan alone. So it means exactly
// what it meant in the statement, and nothing needs to be serialized. Conditions that are not to be applied are taken
// out, and the wanted columns are passed up through the projections that would have dropped them.
#include "Plugins/AccelerationBasics/plan/properties.hpp"
#include "../normal_form/rules.hpp"
#include "patch.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

class Extractor {
public:
	Extractor(const Extraction &extraction, Description &description)
		: extraction(extraction), description(description),
		  wanted(extraction.columns.begin(), extraction.columns.end()) {}

	// The wanted columns that the plan gives afterwards.
	using Columns = std::map<Digest, Bound>;

	Columns Run(LogicalPlan &plan, ExtractedRows &rows) {
		for (auto &condition : description.conditions) {
			if (!condition.is_policy && condition.digest && extraction.conditions.count(*condition.digest)) {
				rows.conditions.insert(*condition.digest);
				continue;
			}
			lifted.insert(condition.expression);
			wanted.insert(condition.columns.begin(), condition.columns.end());
			for (auto op : condition.grouped_in) {
				added_keys[op].insert(condition.columns[0]);
			}
		}
		// The digest of a window's call has its partitions as they were written.
		EachOperator(*plan, [&](LogicalOperator &op) {
			for (idx_t i = 0; op.type == Op::LOGICAL_WINDOW && i < op.expressions.size(); i++) {
				description.OfColumn({op.GetTableIndex()[0], i});
			}
		});
		if (extraction.ChoosesKey()) {
			wanted.merge(KeyCandidates(description, *plan));
		} else if (extraction.patch_key) {
			wanted.insert(*extraction.patch_key);
		}
		return Expose(plan);
	}

private:
	void Offer(Columns &columns, const std::optional<Digest> &digest, const Expression &column) const {
		if (digest && wanted.count(*digest)) {
			columns.try_emplace(*digest, column.Copy());
		}
	}

	Columns Expose(LogicalPlan &plan) {
		auto &op = *plan;
		Columns columns;
		if (op.type == Op::LOGICAL_MATERIALIZED_CTE) {
			return Expose(op.children[1]);
		} else if (ScanOf(op)) {
			AddScanColumns(op.Cast<LogicalGet>());
		} else if (op.type == Op::LOGICAL_WINDOW || op.type == Op::LOGICAL_DISTINCT ||
		           (op.type == Op::LOGICAL_AGGREGATE_AND_GROUP_BY && HasPlainGroups(op))) {
			AddKeys(op);
		} else if (op.type == Op::LOGICAL_PROJECTION) {
			for (auto &[digest, column] : Expose(op.children[0])) {
				op.expressions.push_back(std::move(column));
			}
		} else if (op.type == Op::LOGICAL_FILTER || op.type == Op::LOGICAL_UNNEST ||
		           JoinTypeOf(op) != JoinType::INVALID) {
			// The columns of a subquery that reads an outer row have their places.
			bool is_correlated = op.type == Op::LOGICAL_DEPENDENT_JOIN || op.type == Op::LOGICAL_DELIM_JOIN;
			for (idx_t side = 0; side < (is_correlated ? 1 : op.children.size()); side++) {
				Expose(op.children[side]);
			}
		}
		if (op.type == Op::LOGICAL_FILTER) {
			auto is_lifted = [&](const Bound &condition) { return lifted.count(condition.get()) > 0; };
			op.expressions.erase(std::remove_if(op.expressions.begin(), op.expressions.end(), is_lifted),
			                     op.expressions.end());
			if (op.expressions.empty()) {
				plan = std::move(op.children[0]);
			}
		}
		for (auto &column : ColumnsOfPlan(*plan)) {
			Offer(columns, description.OfColumn(ColumnOf(*column)->binding), *column);
		}
		return columns;
	}

	void AddScanColumns(LogicalGet &scan) const {
		auto &ids = scan.GetMutableColumnIds();
		for (column_t column = 0; column < scan.names.size(); column++) {
			if (wanted.count(description.OfScanColumn(scan, column)) &&
			    !std::count(ids.begin(), ids.end(), ColumnIndex(column))) {
				ids.emplace_back(column);
			}
		}
	}

	void AddKeys(LogicalOperator &op) {
		auto columns = Expose(op.children[0]);
		for (auto &key : added_keys[&op]) {
			if (!columns.count(key)) {
				throw InternalException("the key of a lifted condition is not among the operator's inputs");
			}
			AddKey(op, *columns[key]);
		}
	}

	static void AddKey(LogicalOperator &op, const Expression &key) {
		if (op.type == Op::LOGICAL_DISTINCT) {
			op.Cast<LogicalDistinct>().distinct_targets.push_back(key.Copy());
		} else if (op.type == Op::LOGICAL_WINDOW) {
			for (auto &call : op.expressions) {
				call->Cast<BoundWindowExpression>().partitions.push_back(key.Copy());
			}
		} else {
			auto groups = std::move(op.Cast<LogicalAggregate>().groups);
			groups.push_back(key.Copy());
			SetGroups(op.Cast<LogicalAggregate>(), std::move(groups));
		}
	}

	const Extraction &extraction;
	Description &description;
	std::set<Digest> wanted;
	std::set<const Expression *> lifted;
	std::map<LogicalOperator *, std::set<Digest>> added_keys;
};

// The operators from the root down to the place, which is the last. Empty if it is not in the plan.
bool FindPlace(LogicalPlan &plan, const LogicalOperator *place, vector<LogicalPlan *> &path) {
	path.push_back(&plan);
	auto leads_there = [&](LogicalPlan &child) { return FindPlace(child, place, path); };
	if (plan.get() == place || std::any_of(plan->children.begin(), plan->children.end(), leads_there)) {
		return true;
	}
	return path.pop_back(), false;
}

// With the WITH items that it may read.
LogicalPlan WithItems(LogicalPlan plan, const vector<LogicalPlan *> &path) {
	for (idx_t i = path.size() - 1; i-- > 0;) {
		auto &op = **path[i];
		if (op.type == Op::LOGICAL_MATERIALIZED_CTE && path[i + 1] == &op.children[1]) {
			auto &item = op.Cast<LogicalMaterializedCTE>();
			plan = make_uniq<LogicalMaterializedCTE>(item.ctename, item.table_index, item.column_count,
			                                         std::move(item.children[0]), std::move(plan), item.materialize);
		}
	}
	return plan;
}

void RemoveUnreadItems(LogicalPlan &plan) {
	if (plan->type == Op::LOGICAL_MATERIALIZED_CTE) {
		RemoveUnreadItems(plan->children[1]);
		vector<LogicalPlan *> readers;
		CollectReaders(plan->children[1], plan->Cast<LogicalCTE>().table_index, readers);
		if (readers.empty()) {
			plan = std::move(plan->children[1]);
		}
	}
}

// Short and unique. Rollups of the stored rows show it.
string NameOf(LogicalOperator &plan, const Expression &column, idx_t index) {
	auto origin = OriginOf(plan, column);
	return (origin.scan ? origin.scan->names[origin.column] : "column") + "_" + std::to_string(index + 1);
}

void SortByFirstColumn(LogicalPlan &plan) {
	if (plan->type == Op::LOGICAL_MATERIALIZED_CTE) {
		return SortByFirstColumn(plan->children[1]);
	}
	vector<BoundOrderByNode> orders;
	orders.emplace_back(OrderType::ASCENDING, OrderByNullType::NULLS_LAST, ColumnsOfPlan(*plan)[0]->Copy());
	PutAbove(plan, make_uniq<LogicalOrder>(std::move(orders)));
}

// The columns to store: those that were asked for, and the key.
vector<Bound> StoredColumns(const Extraction &extraction, Extractor::Columns columns, ExtractedRows &rows) {
	auto wanted = extraction.columns;
	if (extraction.patch_key) {
		wanted.push_back(*extraction.patch_key);
	}
	vector<Bound> list;
	for (auto &digest : wanted) {
		if (auto column = columns.extract(digest)) {
			rows.key_column = digest == extraction.patch_key ? std::optional(list.size()) : rows.key_column;
			rows.columns.push_back(digest);
			list.push_back(std::move(column.mapped()));
		}
	}
	// A relation has at least one column.
	if (list.empty()) {
		rows.columns.emplace_back();
		list.push_back(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
	}
	return list;
}

} // namespace

void ExtractSubquery(RuleContext &context, Extraction &extraction, BoundStatement &statement) {
	auto rows = make_shared_ptr<ExtractedRows>(ExtractedRows{extraction.key});
	static std::atomic<uint64_t> last_build{0};
	rows->build = ++last_build;
	Extractor::Columns columns;
	vector<LogicalPlan *> path;
	vector<ScanBindData *> inputs;
	EachCandidate(context, [&](LogicalPlan &place, Description &description, int32_t, bool may_build) {
		if (path.empty() && may_build && *description.key == extraction.key) {
			FindPlace(context.root, place.get(), path);
			inputs = description.inputs;
			columns = Extractor(extraction, description).Run(place, *rows);
		}
		return path.empty();
	});
	if (path.empty()) {
		return;
	}
	if (extraction.is_sorted && !columns.count(extraction.columns[0])) {
		throw InvalidInputException("the statement no longer has the subquery's time");
	}
	rows->catalog = &inputs[0]->entry->catalog.Cast<RelationCatalog>();
	for (auto scan : inputs) {
		rows->inputs.emplace_back(*scan);
	}
	// Patches start from the pinned rows, so a second bind must not read newer ones.
	for (idx_t i = 0; i < extraction.inputs.size(); i++) {
		if (!rows->inputs.at(i).IsTable() && rows->inputs[i].rows.lock() != extraction.inputs[i]) {
			throw InvalidInputException("a dataset was refreshed as the build began");
		}
	}
	auto plan = std::move(*path.back());
	if (extraction.ChoosesKey()) {
		extraction.patch_key = ChoosePatchKey(*plan, columns, extraction.columns, inputs);
	}
	auto list = StoredColumns(extraction, std::move(columns), *rows);
	statement.names.clear();
	for (auto &column : list) {
		statement.names.push_back(NameOf(*plan, *column, statement.names.size()));
	}
	PutAbove(plan, make_uniq<LogicalProjection>(context.binder.GenerateTableIndex(), std::move(list)));
	plan->ResolveOperatorTypes();
	rows->types = plan->types;
	context.root = WithItems(std::move(plan), path);
	RemoveUnreadItems(context.root);
	rows->sql = SQLTextOf(*context.root, statement.names);
	context.root->ResolveOperatorTypes();
	statement.types = rows->types;
	if (extraction.patch) {
		PlanPatches(context, *rows, inputs, *extraction.patch);
	} else if (extraction.is_sorted) {
		SortByFirstColumn(context.root);
	}
	extraction.was_found = true;
	context.Changed();
	context.state.facts->extracted = std::move(rows);
	context.state.facts->depends_on = StateDependenciesOf(*context.root);
}

} // namespace lbx
