#include "kept_binding.hpp"
#include "Query/DuckDBScan/named.hpp"
#include "Query/DuckDBScan/reveal.hpp"
#include "SQL/DuckDBPostgres/rewrites/shapes.hpp"
#include "plan_copy.hpp"

#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/parser/query_node/list.hpp"
#include "duckdb/parser/tableref/subqueryref.hpp"

namespace lbx {
using namespace duckdb;

struct BinderCounters {
	using Type = shared_ptr<GlobalBinderState> Binder::*;
	friend Type MemberOf(BinderCounters);
};
template struct Reveal<BinderCounters, &Binder::global_binder_state>;

namespace {

// A literal's index is added to this. Its own position would not tell it from a constant of a view or a function.
constexpr idx_t MARKED = idx_t(1) << 50;

std::optional<idx_t> MarkedLiteral(optional_idx position) {
	return position.IsValid() && position.GetIndex() >= MARKED ? std::optional(position.GetIndex() - MARKED)
	                                                           : std::nullopt;
}

using ParsedVisitor = std::function<void(ParsedExpression &)>;
void EachParsed(QueryNode &node, const ParsedVisitor &visit);

// Parents come before their children.
void EachParsed(ParsedExpression &expression, const ParsedVisitor &visit) {
	visit(expression);
	if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
		EachParsed(*expression.Cast<SubqueryExpression>().subquery->node, visit);
	}
	ParsedExpressionIterator::EnumerateChildren(expression, [&](ParsedExpression &child) { EachParsed(child, visit); });
}

void EachParsed(QueryNode &node, const ParsedVisitor &visit) {
	ParsedExpressionIterator::EnumerateQueryNodeChildren(node, [&](Tree &child) { EachParsed(*child, visit); });
}

// Also those in FROM, WITH, set operations and expressions.
std::set<QueryNode *> QueriesOf(QueryNode &node) {
	std::set<QueryNode *> queries;
	std::function<void(QueryNode &)> add = [&](QueryNode &query) {
		if (!queries.insert(&query).second) {
			return;
		}
		if (query.type == QueryNodeType::SET_OPERATION_NODE) {
			for (auto &branch : query.Cast<SetOperationNode>().children) {
				add(*branch);
			}
		}
		for (auto &item : query.cte_map.map) {
			add(*item.second->query->node);
		}
		ParsedExpressionIterator::EnumerateQueryNodeChildren(
			query, [](Tree &) {},
			[&](TableRef &ref) {
				if (ref.type == TableReferenceType::SUBQUERY) {
					add(*ref.Cast<SubqueryRef>().subquery->node);
				}
			});
	};
	add(node);
	EachParsed(node, [&](ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
			add(*expression.Cast<SubqueryExpression>().subquery->node);
		}
	});
	return queries;
}

// The marked literals outside of conditions. The binder computes equal select items and keys once, however they were
// spelled, and names a column after its item's text. A subquery's conditions count as such where neither can happen.
std::set<idx_t> LiteralsOutsideConditions(QueryNode &node) {
	std::set<idx_t> literals;
	auto add = [&](ParsedExpression &part) {
		if (auto index = MarkedLiteral(part.GetQueryLocation())) {
			literals.insert(*index);
		}
	};
	std::function<void(ParsedExpression &)> add_without_subqueries = [&](ParsedExpression &part) {
		add(part);
		ParsedExpressionIterator::EnumerateChildren(part, add_without_subqueries);
	};
	auto queries = QueriesOf(node);
	bool has_subquery_as_key = false;
	for (auto query : queries) {
		ParsedExpressionIterator::EnumerateQueryNodeModifiers(*query, [&](Tree &key) {
			has_subquery_as_key |= key->HasSubquery();
			EachParsed(*key, add);
		});
	}
	for (auto query : queries) {
		if (query->type != QueryNodeType::SELECT_NODE) {
			continue;
		}
		auto &select = query->Cast<SelectNode>();
		auto &keys = select.groups.group_expressions;
		bool is_grouped = !keys.empty() || select.aggregate_handling == AggregateHandling::FORCE_AGGREGATES;
		for (auto &key : keys) {
			EachParsed(*key, add);
		}
		for (auto &item : select.select_list) {
			bool may_be_shared = is_grouped || has_subquery_as_key;
			may_be_shared || !item->HasAlias() ? EachParsed(*item, add) : add_without_subqueries(*item);
		}
		ParsedExpressionIterator::EnumerateTableRefChildren(
			*select.from_table, [](Tree &) {},
			[&](TableRef &ref) {
				if (ref.type == TableReferenceType::PIVOT) {
					ParsedExpressionIterator::EnumerateTableRefChildren(ref, [&](Tree &own) { EachParsed(*own, add); });
				}
			});
	}
	return literals;
}

bool IsComparison(const BaseExpression &expression) {
	auto [kind, type] = std::tuple(expression.GetExpressionClass(), expression.GetExpressionType());
	return kind == ExpressionClass::COMPARISON || kind == ExpressionClass::BOUND_COMPARISON ||
	       type == ExpressionType::COMPARE_BETWEEN || type == ExpressionType::COMPARE_IN ||
	       type == ExpressionType::COMPARE_NOT_IN;
}

// The dialect reads the text of an array for its dimensions.
const Expression &WithoutPlainCasts(const Expression &expression) {
	bool is_cast = expression.GetExpressionClass() == ExpressionClass::BOUND_CAST && !expression.return_type.IsNested();
	return is_cast ? WithoutPlainCasts(*expression.Cast<BoundCastExpression>().child) : expression;
}

// Whether an integer that fits this type gives a comparison another type than one that does not.
bool HasNarrowType(const Expression &operand) {
	auto &type = operand.return_type;
	bool is_narrow = type.IsIntegral() && (type.IsUnsigned() || GetTypeIdSize(type.InternalType()) < sizeof(int32_t));
	return is_narrow || (operand.GetExpressionClass() == ExpressionClass::BOUND_CAST &&
	                     HasNarrowType(*operand.Cast<BoundCastExpression>().child));
}

// Calls `visit` for each constant, and says whether it is compared as a variable literal must be.
void EachConstant(const Expression &expression, const std::function<void(const Expression &, bool)> &visit) {
	if (ConstantOf(expression)) {
		return visit(expression, false);
	}
	bool compares = IsComparison(expression) && !expression.IsFoldable(), has_narrow_type = false;
	ExpressionIterator::EnumerateChildren(
		expression, [&](const Expression &operand) { has_narrow_type |= compares && HasNarrowType(operand); });
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &operand) {
		auto &inner = WithoutPlainCasts(operand);
		if (compares && ConstantOf(inner)) {
			visit(inner, !(has_narrow_type && inner.return_type.IsIntegral()));
		} else {
			EachConstant(operand, visit);
		}
	});
}

bool IsSameValue(const Value &a, const Value &b) {
	return a.type() == b.type() && Value::NotDistinctFrom(a, b);
}

void EachPartOf(Expression &expression, const std::function<void(Expression &)> &visit) {
	visit(expression);
	ExpressionIterator::EnumerateChildren(expression, [&](Expression &child) { EachPartOf(child, visit); });
}

optional_idx SystemVersion(ClientContext &context) {
	return Catalog::GetSystemCatalog(context).GetCatalogVersion(context);
}

} // namespace

bool KeptBinding::Suits(Binder &binder, LogicalOperator &plan) {
	auto &context = binder.context;
	auto log = BindLog::Of(context);
	auto catalog = log->looked_up ? log->looked_up->catalog : nullptr;
	auto is_elsewhere = [&](LogicalOperator &op) { return ScanOf(op) && &ScanOf(op)->entry->catalog != catalog; };
	// The binder computes LIMIT and the arguments of some functions, perhaps from the clock.
	return catalog && !binder.GetStatementProperties().always_require_rebind && !log->state_read &&
	       !RelationTransaction::Get(context, *catalog).CurrentOverlay(context) && !AnyOperator(plan, is_elsewhere) &&
	       CanCopyBound(plan) && !StateDependenciesOf(plan);
}

void KeptBinding::MarkLiterals(QueryNode &parsed) {
	// An argument is not marked: a function may compare it in one place, and compute with it in another.
	auto mark = [&](ParsedExpression &operand) {
		auto inner = &operand;
		while (inner->GetExpressionClass() == ExpressionClass::CAST) {
			inner = inner->Cast<CastExpression>().child.get();
		}
		if (inner->GetExpressionClass() != ExpressionClass::CONSTANT) {
			return;
		}
		auto &value = inner->Cast<ConstantExpression>().value;
		auto position = inner->GetQueryLocation();
		auto index = position.IsValid() ? text.CountBefore(position.GetIndex()) : text.literals.size();
		if (index < text.literals.size() && text.literals[index].start == position.GetIndex() &&
		    IsSameValue(value, text.ValueOf(index))) {
			inner->SetQueryLocation(MARKED + index);
		}
		constants.emplace_back(value, inner->GetQueryLocation());
	};
	EachParsed(parsed, [&](ParsedExpression &expression) {
		if (IsComparison(expression)) {
			ParsedExpressionIterator::EnumerateChildren(expression, mark);
		}
	});
}

void KeptBinding::KeepTree(QueryNode &translated, bool has_postgres_meaning, CautiousReading own_reading) {
	std::tie(tree, is_postgres, reading) = std::tuple(translated.Copy(), has_postgres_meaning, own_reading);
	fixed_literals = LiteralsOutsideConditions(translated);
}

void KeptBinding::FindVariableLiterals() {
	is_variable.assign(text.literals.size(), false);
	auto fixed = std::move(fixed_literals);
	EachOperator(*plan, [&](LogicalOperator &op) {
		bool may_be_shared = op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY;
		auto note = [&](const Expression &constant, bool is_compared) {
			if (auto index = MarkedLiteral(constant.GetQueryLocation())) {
				is_variable[*index] = true;
				if (may_be_shared || !is_compared || !IsSameValue(*ConstantOf(constant), text.ValueOf(*index))) {
					fixed.insert(*index);
				}
			}
		};
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { EachConstant(**expression, note); });
	});
	std::set<std::pair<LogicalTypeId, string>> fixed_values;
	for (auto &[value, position] : constants) {
		if (auto index = MarkedLiteral(position); !index || !is_variable[*index] || fixed.count(*index)) {
			fixed_values.emplace(value.type().id(), value.ToString());
		}
	}
	for (auto &[value, position] : std::exchange(constants, {})) {
		if (auto index = MarkedLiteral(position); index && fixed_values.count({value.type().id(), value.ToString()})) {
			is_variable[*index] = false;
		}
	}
}

void KeptBinding::KeepPlan(Binder &binder, BoundStatement &statement, vector<std::pair<string, string>> asked) {
	auto &context = binder.context;
	std::tie(plan, names, types) = std::tuple(std::move(statement.plan), statement.names, statement.types);
	FindVariableLiterals();
	// The result of an aggregate or a window is labelled with the call's text. No statement may see another's literals.
	EachExpression(*plan, [](Bound &expression) {
		EachPartOf(*expression, [](Expression &part) {
			if (ColumnOf(part) && part.alias.find('(') != string::npos) {
				part.ClearAlias();
			}
		});
	});
	table_count = (binder.*MemberOf(BinderCounters()))->bound_tables;
	properties = binder.GetStatementProperties();
	properties.read_databases.clear();
	auto &looked_up = *BindLog::Of(context)->looked_up;
	std::tie(dependencies.catalog, dependencies.lookups) = std::tie(looked_up.catalog, looked_up.lookups);
	system_version = SystemVersion(context);
	view_policies = PoliciesOfViews(context, dependencies);
	asked_names = std::move(asked);
}

bool KeptBinding::Fits(ClientContext &context, const string &other_settings, const TextShape &other) const {
	if (settings != other_settings || text.key != other.key) {
		return false;
	}
	for (idx_t i = 0; i < text.literals.size(); i++) {
		if (!is_variable[i] && text.TextOf(i) != other.TextOf(i)) {
			return false;
		}
	}
	return view_policies == PoliciesOfViews(context, dependencies);
}

std::optional<Value> KeptBinding::MoveTo(const TextShape &other, BaseExpression &expression) const {
	auto position = expression.GetQueryLocation();
	if (auto index = MarkedLiteral(position)) {
		expression.SetQueryLocation(other.literals[*index].start);
		return text.TextOf(*index) == other.TextOf(*index) ? std::nullopt : std::optional(other.ValueOf(*index));
	}
	// Equal positions stay equal and others different, since that is how passes tell a cast that was written. One
	// inside a literal is that of a view's text, and could meet another that has moved there.
	if (auto before = position.IsValid() ? text.CountBefore(position.GetIndex()) : 0; before > 0) {
		auto end = text.literals[before - 1].end;
		expression.SetQueryLocation(position.GetIndex() < end
		                                ? position.GetIndex() + MARKED / 2
		                                : position.GetIndex() - end + other.literals[before - 1].end);
	}
	return std::nullopt;
}

unique_ptr<QueryNode> KeptBinding::TreeOf(ClientContext &context, const TextShape &other) const {
	auto copy = tree->Copy();
	vector<CastExpression *> casts;
	EachParsed(*copy, [&](ParsedExpression &expression) {
		if (expression.GetExpressionClass() == ExpressionClass::CAST) {
			auto index = MarkedLiteral(expression.Cast<CastExpression>().child->GetQueryLocation());
			if (index && text.TextOf(*index) != other.TextOf(*index)) {
				casts.push_back(&expression.Cast<CastExpression>());
			}
		}
		auto value = MoveTo(other, expression);
		if (value && expression.GetExpressionClass() == ExpressionClass::CONSTANT) {
			expression.Cast<ConstantExpression>().value = std::move(*value);
		}
	});
	// Such as 'today'::date, or '1/2/2024'::date.
	auto is_respelled = [&](CastExpression *cast) {
		auto own = cast->Copy();
		ShapeCast(own, DialectState::Of(context)->order);
		return own->GetExpressionClass() != ExpressionClass::CAST ||
		       !own->Cast<CastExpression>().child->Equals(*cast->child);
	};
	return is_postgres && std::any_of(casts.begin(), casts.end(), is_respelled) ? nullptr : std::move(copy);
}

bool KeptBinding::Restore(Binder &binder, const TextShape &other, BoundStatement &statement) const {
	auto &context = binder.context;
	auto &catalog = *dependencies.catalog;
	auto &transaction = RelationTransaction::Get(context, catalog);
	auto &state = *transaction.state;
	bool holds = !transaction.CurrentOverlay(context) && system_version == SystemVersion(context) &&
	             dependencies.KeepDefinitionsIn(state);
	auto copy = holds ? CopyBound(context, state, *plan) : nullptr;
	if (!copy) {
		return false;
	}
	EachExpression(*copy, [&](Bound &expression) {
		EachPartOf(*expression, [&](Expression &part) {
			if (auto value = MoveTo(other, part); value && ConstantOf(part)) {
				part.Cast<BoundConstantExpression>().value = std::move(*value);
			}
		});
	});
	std::tie(statement.plan, statement.names, statement.types) = std::tuple(std::move(copy), names, types);
	(binder.*MemberOf(BinderCounters()))->bound_tables = table_count;
	binder.GetStatementProperties() = properties;
	binder.GetStatementProperties().RegisterDBRead(catalog, context);
	for (auto &lookup : dependencies.lookups) {
		NoteDependency(context, catalog, lookup.schema, lookup.name, FindEntry(state, lookup.schema, lookup.name));
	}
	for (auto &[schema, name] : asked_names) {
		NoteLookup(context, EntryLookupInfo(CatalogType::TABLE_ENTRY, name), schema, name);
	}
	return true;
}

} // namespace lbx
