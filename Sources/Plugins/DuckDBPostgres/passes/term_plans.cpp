// Puts a test of a GIN index's terms on the scan below each condition that the index can answer. The condition stays: equal terms prove nothing.
#include "Plugins/DuckDBScan/scan.hpp"
#include "../functions/text/citext.hpp"
#include "../dialect.hpp"
#include "../functions/search/terms.hpp"
#include "../optimizer/index_keys.hpp"

#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/parser/parser.hpp"
#include "duckdb/parser/query_node/select_node.hpp"
#include "duckdb/parser/tableref/emptytableref.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx {

using namespace duckdb;

namespace {

class TermPlacer {
public:
	explicit TermPlacer(ClientContext &context) : context(context) {}

	void Visit(LogicalOperator &op) {
		for (auto &child : op.children) {
			Visit(*child);
		}
		if (op.type == LogicalOperatorType::LOGICAL_FILTER) {
			for (auto &condition : op.expressions) {
				Visit(*condition, op.children[0]);
			}
		}
	}

private:
	struct Condition {
		string operation;
		Bound value, query;
	};

	void Visit(Expression &condition, unique_ptr<LogicalOperator> &below) {
		static const std::set<string> operations = {"@>", "<@", "&&", "@@", "`!", "`!&", "`!|"};
		if (condition.type == ExpressionType::CONJUNCTION_AND) {
			return ExpressionIterator::EnumerateChildren(condition, [&](Expression &part) { Visit(part, below); });
		}
		auto call = condition.type == ExpressionType::BOUND_FUNCTION ? &condition.Cast<BoundFunctionExpression>() : nullptr;
		if (call && IsLike(*call)) {
			auto &value = call->children[0];
			return Descend({"~~", (IsCitext(value) ? Uncast(value) : value)->Copy(), call->children[1]->Copy()}, below);
		}
		if (!call || !operations.count(call->function.name)) {
			return;
		}
		auto &name = call->function.name;
		if (name != "<@") {
			Descend({name, call->children[0]->Copy(), call->children[1]->Copy()}, below);
		}
		if (name == "<@" || name == "&&" || name == "@@") {
			Descend({name == "<@" ? "@>" : name, call->children[1]->Copy(), call->children[0]->Copy()}, below);
		}
	}

	bool IsLike(BoundFunctionExpression &call) {
		auto &name = call.function.name;
		return name == "~~" || name == "~~*" || ((name == "like_escape" || name == "ilike_escape") && KnownText(context, *call.children[2]) == "\\");
	}

	static void Inline(Bound &expression, LogicalProjection &projection) {
		ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(expression, [&](BoundColumnRefExpression &column, Bound &place) {
			if (column.binding.table_index == projection.table_index) {
				place = projection.expressions[column.binding.column_index]->Copy();
			}
		});
	}

	// Through the operators whose other rows stay as they are when an input has fewer.
	void Descend(Condition condition, unique_ptr<LogicalOperator> &op) {
		idx_t inputs = op->children.size();
		switch (op->type) {
		case LogicalOperatorType::LOGICAL_GET:
			return Place(condition, op);
		case LogicalOperatorType::LOGICAL_PROJECTION:
			Inline(condition.value, op->Cast<LogicalProjection>());
			break;
		case LogicalOperatorType::LOGICAL_COMPARISON_JOIN: {
			auto type = op->Cast<LogicalJoin>().join_type;
			inputs = type == JoinType::INNER ? 2 : type == JoinType::LEFT || type == JoinType::MARK;
			break;
		}
		case LogicalOperatorType::LOGICAL_CROSS_PRODUCT:
			// FROM articles, to_tsquery('a') wanted
			for (auto &child : op->children) {
				if (child->type == LogicalOperatorType::LOGICAL_PROJECTION) {
					Inline(condition.query, child->Cast<LogicalProjection>());
				}
			}
			break;
		case LogicalOperatorType::LOGICAL_FILTER:
			break;
		default:
			return;
		}
		for (idx_t i = 0; i < inputs; i++) {
			Descend({condition.operation, condition.value->Copy(), condition.query->Copy()}, op->children[i]);
		}
	}

	void Place(Condition &condition, unique_ptr<LogicalOperator> &op) {
		auto &get = op->Cast<LogicalGet>();
		if (get.function.name != "lbx_scan" || !get.bind_data->Cast<ScanBindData>().facts ||
		    !condition.query->IsFoldable()) {
			return;
		}
		ExpressionIterator::VisitExpressionMutable<BoundColumnRefExpression>(condition.value, [&](BoundColumnRefExpression &column, Bound &) {
			if (column.binding.table_index == get.table_index) {
				column.binding.column_index = get.GetColumnIds()[column.binding.column_index].GetPrimaryIndex();
			}
		});
		// An array of arrays has the terms of its elements.
		while (IsCallOf(*condition.value, "flatten") && IsCallOf(*condition.query, "flatten")) {
			for (auto side : {&condition.value, &condition.query}) {
				*side = std::move((*side)->Cast<BoundFunctionExpression>().children[0]);
			}
		}
		auto &entry = *get.bind_data->Cast<ScanBindData>().entry;
		auto &stored = *entry.relation.columns;
		for (auto place = stored.ShownCount(); place < stored.ColumnCount(); place++) {
			FoldConstants(context, condition.value);
			Value query;
			if (!IsOver(stored.names[place], *condition.value, entry, get.table_index) || !ExpressionExecutor::TryEvaluateScalar(context, *condition.query, query)) {
				continue;
			}
			auto wanted = WantedTerms(condition.operation, condition.value->return_type, query);
			if (wanted.empty()) {
				return;
			}
			get.returned_types = stored.types;
			get.names.resize(stored.ColumnCount(), "gin");
			auto &read = get.GetColumnIds();
			idx_t index = std::find(read.begin(), read.end(), ColumnIndex(place)) - read.begin();
			if (index == read.size()) {
				get.AddColumnId(place);
			}
			auto terms = make_uniq<BoundColumnRefExpression>("gin", LogicalType::BLOB, ColumnBinding(get.table_index, index));
			auto constant = make_uniq<BoundConstantExpression>(Value::BLOB(const_data_ptr_cast(wanted.data()), wanted.size() * sizeof(uint32_t)));
			auto filter = make_uniq<LogicalFilter>(EngineCall(context, "lbx_has_terms", Arguments(std::move(terms), std::move(constant))));
			filter->AddChild(std::move(op));
			op = std::move(filter);
			return;
		}
	}

	// Whether the hidden column of this name has the terms of a value.
	bool IsOver(const string &name, const Expression &value, RelationEntry &entry, idx_t table) {
		auto indexed = BindIndexedExpression(context, name.substr(strlen(Snapshot::HIDDEN)), entry, table);
		if (indexed) {
			FoldConstants(context, indexed);
		}
		return indexed && indexed->Equals(value);
	}

	ClientContext &context;
};

} // namespace

void UseGinTerms(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	TermPlacer(input.context).Visit(*plan);
}

} // namespace lbx
