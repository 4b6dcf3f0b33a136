#include "kept_binding.hpp"
#include "Plugins/DuckDBScan/invariant.hpp"
#include "Plugins/DuckDBScan/named.hpp"
#include "Plugins/DuckDBScan/reveal.hpp"
#include "Plugins/DuckDBPostgres/rewrites/shapes.hpp"
#include "plan_copy.hpp"

#include "duckdb/parser/expression/cast_expression.hpp"
#include "duckdb/parser/expression/constant_expression.hpp"
#include "duckdb/parser/expression/operator_expression.hpp"
#include "duckdb/parser/expression/parameter_expression.hpp"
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

// A mark's number is added to this. A value's own position would not tell it from a constant of a view or a function.
constexpr idx_t MARKED = idx_t(1) << 50;
// The position of an item that was made for the other text is added to this, until the walk has reached the item.
constexpr idx_t MOVED = MARKED * 2;

std::optional<idx_t> MarkOf(const BaseExpression &expression) {
	auto position = expression.GetQueryLocation();
	bool is_marked = position.IsValid() && position.GetIndex() >= MARKED && position.GetIndex() < MOVED;
	return is_marked ? std::optional(position.GetIndex() - MARKED) : std::nullopt;
}

bool IsMoved(const BaseExpression &expression) {
	return expression.GetQueryLocation().IsValid() && expression.GetQueryLocation().GetIndex() >= MOVED;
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

// The marks outside of conditions. The binder computes equal select items and keys once, however they were
// spelled, and names a column after its item's text. A subquery's conditions count as such where neither can happen.
std::set<idx_t> MarksOutsideConditions(QueryNode &node) {
	std::set<idx_t> marks;
	auto add = [&](ParsedExpression &part) {
		if (auto mark = MarkOf(part)) {
			marks.insert(*mark);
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
	return marks;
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

enum class Use { OTHER, COMPARED, COMPARED_WITH_NARROW };

void EachConstant(const Expression &expression, const std::function<void(const Expression &, Use)> &visit) {
	if (ConstantOf(expression)) {
		return visit(expression, Use::OTHER);
	}
	bool compares = IsComparison(expression) && !expression.IsFoldable(), has_narrow_type = false;
	ExpressionIterator::EnumerateChildren(
		expression, [&](const Expression &operand) { has_narrow_type |= compares && HasNarrowType(operand); });
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &operand) {
		auto &inner = WithoutPlainCasts(operand);
		if (compares && ConstantOf(inner)) {
			visit(inner, has_narrow_type ? Use::COMPARED_WITH_NARROW : Use::COMPARED);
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

// What the parsed tree and the bound plan have in common, for the templates below.
ParsedExpression *ChildOfCast(ParsedExpression &part) {
	return part.GetExpressionClass() == ExpressionClass::CAST ? part.Cast<CastExpression>().child.get() : nullptr;
}

Expression *ChildOfCast(Expression &part) {
	bool is_cast = part.GetExpressionClass() == ExpressionClass::BOUND_CAST;
	return is_cast ? part.Cast<BoundCastExpression>().child.get() : nullptr;
}

vector<Tree> &OperandsOfList(ParsedExpression &list) {
	return list.Cast<OperatorExpression>().children;
}

vector<Bound> &OperandsOfList(Expression &list) {
	return list.Cast<BoundOperatorExpression>().children;
}

Tree CopyOfItem(const ParsedExpression &item) {
	return item.Copy();
}

Bound CopyOfItem(const Expression &item) {
	return CopyWithPositions(item);
}

void SetValue(ParsedExpression &constant, const ShapedText &text, idx_t place) {
	constant.Cast<ConstantExpression>().value = text.ValueOf(place);
}

void SetValue(Expression &constant, const ShapedText &text, idx_t place) {
	constant.Cast<BoundConstantExpression>().value = text.ValueOf(place);
	if (text.IsParameter(place)) {
		constant.SetAlias(string(text.TextOf(place)));
	}
}

bool IsConstant(const BaseExpression &part) {
	auto kind = part.GetExpressionClass();
	return kind == ExpressionClass::CONSTANT || kind == ExpressionClass::BOUND_CONSTANT;
}

template <class EXPRESSION>
EXPRESSION &UnderCasts(EXPRESSION &part) {
	auto child = ChildOfCast(part);
	return child ? UnderCasts(*child) : part;
}

bool IsLateClock(const Expression &part) {
	return part.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION &&
	       part.Cast<BoundFunctionExpression>().function.GetBindCallback() == BindLateClock;
}

// Whether such calls are all the state that the plan reads.
bool ReadsOnlyLateClock(LogicalOperator &plan) {
	bool is_late = true;
	EachExpression(plan, [&](Bound &expression) {
		EachPartOf(*expression, [&](Expression &part) {
			if (part.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION) {
				auto &call = part.Cast<BoundFunctionExpression>();
				is_late &= call.function.GetStability() == FunctionStability::CONSISTENT || IsLateClock(call);
			}
		});
	});
	auto state = StateDependenciesOf(plan);
	return is_late && state && !(state & ~(LBX_STATE_MINUTE | LBX_STATE_CLOCK));
}

} // namespace

bool KeptBinding::Suits(Binder &binder, LogicalOperator &plan) {
	auto &context = binder.context;
	auto log = BindLog::Of(context);
	auto catalog = log->looked_up ? log->looked_up->catalog : nullptr;
	auto is_elsewhere = [&](LogicalOperator &op) { return ScanOf(op) && &ScanOf(op)->entry->catalog != catalog; };
	if (!catalog || log->state_read || RelationTransaction::Get(context, *catalog).CurrentOverlay(context) ||
	    AnyOperator(plan, is_elsewhere) || !CanCopyBound(plan)) {
		return false;
	}
	bool reads_state = binder.GetStatementProperties().always_require_rebind || StateDependenciesOf(plan);
	return !reads_state || ReadsOnlyLateClock(plan);
}

bool KeptBinding::RevealClock(Binder &binder, LogicalOperator &plan) {
	EachExpression(plan, [&](Bound &expression) {
		EachPartOf(*expression, [&](Expression &part) {
			if (IsLateClock(part)) {
				part.Cast<BoundFunctionExpression>().function.SetStability(FunctionStability::CONSISTENT_WITHIN_QUERY);
				binder.SetAlwaysRequireRebind();
			}
		});
	});
	// A call may get another type or meaning by a constant text or number, but not by a time.
	bool is_same = true;
	auto check_argument = [&](const Expression &argument) {
		auto &type = argument.return_type;
		is_same &= type.IsTemporal() || !argument.IsFoldable() || !AnyPart(argument, IsLateClock);
	};
	EachExpression(plan, [&](Bound &expression) {
		EachPartOf(*expression, [&](Expression &part) {
			auto kind = part.GetExpressionClass();
			if (kind == ExpressionClass::BOUND_FUNCTION || kind == ExpressionClass::BOUND_AGGREGATE ||
			    kind == ExpressionClass::BOUND_WINDOW) {
				ExpressionIterator::EnumerateChildren(std::as_const(part), check_argument);
			}
		});
	});
	return is_same;
}

void KeptBinding::MarkParameterPart(BaseExpression &part, idx_t place) {
	parameter_marks.push_back({place, part.GetQueryLocation()});
	part.SetQueryLocation(MARKED + text.places.size() + parameter_marks.size() - 1);
}

void KeptBinding::Mark(QueryNode &query, const std::function<std::optional<idx_t>(ParsedExpression &)> &place_of) {
	// An argument is not marked: a function may compare it in one place, and compute with it in another.
	auto mark = [&](ParsedExpression &operand) {
		auto &inner = UnderCasts(operand);
		auto place = place_of(inner);
		if (!place) {
			if (IsConstant(inner)) {
				constants.emplace_back(inner.Cast<ConstantExpression>().value, std::nullopt);
			}
			return;
		}
		constants.emplace_back(text.ValueOf(*place), place);
		if (!text.IsParameter(*place)) {
			return inner.SetQueryLocation(MARKED + *place);
		}
		for (auto part = &operand; part; part = ChildOfCast(*part)) {
			MarkParameterPart(*part, *place);
		}
	};
	EachParsed(query, [&](ParsedExpression &expression) {
		if (IsComparison(expression)) {
			ParsedExpressionIterator::EnumerateChildren(expression, mark);
		}
	});
}

void KeptBinding::MarkLiterals(QueryNode &parsed) {
	Mark(parsed, [&](ParsedExpression &part) -> std::optional<idx_t> {
		auto position = part.GetQueryLocation();
		auto place = position.IsValid() ? text.CountBefore(position.GetIndex()) : text.places.size();
		bool is_literal = IsConstant(part) && place < text.places.size() &&
		                  text.places[place].start == position.GetIndex() &&
		                  IsSameValue(part.Cast<ConstantExpression>().value, text.ValueOf(place));
		return is_literal ? std::optional(place) : std::nullopt;
	});
}

void KeptBinding::KeepTree(QueryNode &translated, bool has_postgres_meaning, CautiousReading own_reading) {
	std::tie(tree, is_postgres, reading) = std::tuple(translated.Copy(), has_postgres_meaning, own_reading);
	fixed_places = MarksOutsideConditions(translated);
}

void KeptBinding::MarkParameters(QueryNode &translated, ParameterValues &values) {
	std::map<string, idx_t> places;
	for (idx_t i = 0; i < text.places.size(); i++) {
		if (text.IsParameter(i)) {
			places[text.ParameterName(i)] = i;
		}
	}
	auto place_of = [&](ParsedExpression &part) {
		bool is_parameter = part.GetExpressionClass() == ExpressionClass::PARAMETER;
		return is_parameter ? std::optional(places.at(part.Cast<ParameterExpression>().identifier)) : std::nullopt;
	};
	Mark(translated, place_of);
	for (auto mark : MarksOutsideConditions(translated)) {
		fixed_places.insert(PlaceOfMark(mark));
	}
	vector<std::pair<ParameterExpression *, idx_t>> uses;
	EachParsed(translated, [&](ParsedExpression &part) {
		if (auto place = place_of(part)) {
			uses.emplace_back(&part.Cast<ParameterExpression>(), *place);
			parameter_uses[*place]++;
			if (!MarkOf(part) || !text.HasSameKind(*place, text, *place)) {
				fixed_places.insert(*place);
			}
		}
	});
	// The others get new names, so a use that these walks have missed has no value, and no plan is kept.
	for (auto [parameter, place] : uses) {
		if (auto name = text.ParameterName(place); !fixed_places.count(place)) {
			parameter->identifier = "marked" + name;
			if (auto value = values.extract(name)) {
				values.emplace(parameter->identifier, std::move(value.mapped()));
			}
		}
	}
}

idx_t KeptBinding::PlaceOfMark(idx_t mark) const {
	return mark < text.places.size() ? mark : parameter_marks[mark - text.places.size()].place;
}

std::optional<idx_t> KeptBinding::PlaceOf(const BaseExpression &expression) const {
	auto mark = MarkOf(expression);
	return mark ? std::optional(PlaceOfMark(*mark)) : std::nullopt;
}

// The binder puts a cast around a whole parameter, so that its size chooses no type. That cast has got the mark.
std::set<idx_t> KeptBinding::MarkTypedConstants() {
	std::set<idx_t> places;
	EachExpression(*plan, [&](Bound &expression) {
		EachPartOf(*expression, [&](Expression &part) {
			auto child = ChildOfCast(part);
			auto place = child && IsConstant(*child) && !MarkOf(*child) ? PlaceOf(part) : std::nullopt;
			if (place && text.IsParameter(*place) && child->return_type == part.return_type) {
				MarkParameterPart(*child, *places.insert(*place).first);
			}
		});
	});
	return places;
}

void KeptBinding::FindVariableValues() {
	auto fixed = std::move(fixed_places);
	auto typed = MarkTypedConstants();
	vector<idx_t> uses(text.places.size());
	EachOperator(*plan, [&](LogicalOperator &op) {
		bool may_be_shared = op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY;
		auto note = [&](const Expression &constant, Use use) {
			if (auto place = PlaceOf(constant)) {
				uses[*place]++;
				bool may_choose_type = constant.return_type.IsIntegral() &&
				                       (text.IsParameter(*place) ? !typed.count(*place) : use != Use::COMPARED);
				if (may_be_shared || use == Use::OTHER || may_choose_type ||
				    !IsSameValue(*ConstantOf(constant), text.ValueOf(*place))) {
					fixed.insert(*place);
				}
			}
		};
		LogicalOperatorVisitor::EnumerateExpressions(op, [&](Bound *expression) { EachConstant(**expression, note); });
	});
	for (idx_t i = 0; i < uses.size(); i++) {
		// The binder may have taken one use of a parameter for something equal.
		is_variable.push_back(uses[i] && !fixed.count(i) && (!text.IsParameter(i) || uses[i] == parameter_uses[i]));
	}
	std::set<std::pair<LogicalTypeId, string>> fixed_values;
	for (auto &[value, place] : constants) {
		if (!place || !is_variable[*place]) {
			fixed_values.emplace(value.type().id(), value.ToString());
		}
	}
	for (auto &[value, place] : std::exchange(constants, {})) {
		if (place && fixed_values.count({value.type().id(), value.ToString()})) {
			is_variable[*place] = false;
		}
	}
}

template <class EXPRESSION>
std::optional<idx_t> KeptBinding::ListOf(EXPRESSION &expression) const {
	auto type = expression.GetExpressionType();
	auto kind = expression.GetExpressionClass();
	if ((type != ExpressionType::COMPARE_IN && type != ExpressionType::COMPARE_NOT_IN) ||
	    (kind != ExpressionClass::OPERATOR && kind != ExpressionClass::BOUND_OPERATOR)) {
		return std::nullopt;
	}
	auto &operands = OperandsOfList(expression);
	auto first = operands.size() > 1 ? PlaceOf(UnderCasts(*operands[1])) : std::nullopt;
	if (!first) {
		return std::nullopt;
	}
	auto &hole = text.holes[text.places[*first].hole];
	bool is_whole = hole.is_list && operands.size() == 1 + hole.count;
	for (idx_t i = 0; is_whole && i < hole.count; i++) {
		auto &item = UnderCasts(*operands[1 + i]);
		is_whole = IsConstant(item) && PlaceOf(item) == hole.first + i;
	}
	return is_whole ? std::optional(text.places[*first].hole) : std::nullopt;
}

void KeptBinding::FindResizableLists() {
	// By hole: its values that stand anywhere else than in such an IN.
	vector<int64_t> strays(text.holes.size());
	auto count = [&](auto &part) {
		if (auto hole = ListOf(part)) {
			strays[*hole] -= text.holes[*hole].count;
		} else if (auto place = IsConstant(part) ? PlaceOf(part) : std::nullopt) {
			strays[text.places[*place].hole]++;
		}
	};
	EachExpression(*plan, [&](Bound &expression) { EachPartOf(*expression, count); });
	if (tree) {
		EachParsed(*tree, count);
	}
	for (auto &hole : text.holes) {
		bool is = hole.is_list && strays[is_resizable.size()] == 0;
		for (idx_t i = hole.first; i <= hole.Last(); i++) {
			is = is && is_variable[i] && text.HasSameKind(hole.first, text, i);
		}
		is_resizable.push_back(is);
	}
}

void KeptBinding::KeepPlan(Binder &binder, BoundStatement &statement, vector<std::pair<string, string>> asked) {
	auto &context = binder.context;
	std::tie(plan, names, types) = std::tuple(std::move(statement.plan), statement.names, statement.types);
	FindVariableValues();
	FindResizableLists();
	// The result of an aggregate or a window is labelled with the call's text. No statement may see another's values.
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
	referenced_objects = std::move(asked);
}

bool KeptBinding::Fits(ClientContext &context, const string &other_settings, const ShapedText &other) const {
	if (settings != other_settings || text.holes.size() != other.holes.size()) {
		return false;
	}
	for (idx_t hole = 0; hole < text.holes.size(); hole++) {
		auto &own = text.holes[hole], &theirs = other.holes[hole];
		if (!is_resizable[hole] && own.count != theirs.count) {
			return false;
		}
		for (idx_t i = 0; i < theirs.count; i++) {
			auto place = own.first + (is_resizable[hole] ? 0 : i);
			if (is_variable[place] ? !text.HasSameKind(place, other, theirs.first + i)
			                       : !text.HasSameValue(place, other, theirs.first + i)) {
				return false;
			}
		}
	}
	return view_policies == PoliciesOfViews(context, dependencies);
}

idx_t KeptBinding::Counterpart(const ShapedText &other, idx_t place) const {
	auto hole = text.places[place].hole;
	return other.holes[hole].first + place - text.holes[hole].first;
}

optional_idx KeptBinding::PositionOf(const BaseExpression &expression) const {
	auto mark = MarkOf(expression);
	if (!mark) {
		return expression.GetQueryLocation();
	}
	auto count = text.places.size();
	return *mark < count ? optional_idx(text.places[*mark].start) : parameter_marks[*mark - count].position;
}

// Equal positions stay equal and others different, since that is how passes tell a cast that was written. One inside a
// value or a list is that of a view's text, and could meet another that has moved there.
idx_t KeptBinding::PositionIn(const ShapedText &other, idx_t position) const {
	auto before = text.CountBefore(position);
	if (before == 0) {
		return position;
	}
	auto hole = text.places[before - 1].hole;
	auto end = text.places[is_resizable[hole] ? text.holes[hole].Last() : before - 1].end;
	auto other_end = other.places[is_resizable[hole] ? other.holes[hole].Last() : Counterpart(other, before - 1)].end;
	return position < end ? position + MARKED / 2 : position - end + other_end;
}

// Each item is made like the first.
template <class EXPRESSION>
void KeptBinding::Resize(const ShapedText &other, idx_t hole, EXPRESSION &list) const {
	auto &operands = OperandsOfList(list);
	auto model = std::move(operands[1]);
	auto &own = text.places[text.holes[hole].first];
	operands.resize(1);
	for (auto place = other.holes[hole].first; place <= other.holes[hole].Last(); place++) {
		auto &theirs = other.places[place];
		operands.push_back(CopyOfItem(*model));
		SetValue(UnderCasts(*operands.back()), other, place);
		for (auto part = operands.back().get(); part; part = ChildOfCast(*part)) {
			auto position = PositionOf(*part);
			if (position.IsValid()) {
				auto at = position.GetIndex();
				position = MOVED + (at >= own.end ? theirs.end + (at - own.end)
				                                  : theirs.start + at - MinValue(own.start, theirs.start + at));
			}
			part->SetQueryLocation(position);
		}
	}
}

template <class EXPRESSION>
void KeptBinding::MoveTo(const ShapedText &other, EXPRESSION &expression) const {
	if (IsMoved(expression)) {
		return expression.SetQueryLocation(expression.GetQueryLocation().GetIndex() - MOVED);
	}
	if (auto hole = ListOf(expression); hole && is_resizable[*hole]) {
		Resize(other, *hole, expression);
	}
	auto place = PlaceOf(expression);
	auto position = PositionOf(expression);
	if (place && IsConstant(expression) && is_variable[*place]) {
		SetValue(expression, other, Counterpart(other, *place));
	}
	if (place && place == MarkOf(expression) && !is_resizable[text.places[*place].hole]) {
		position = other.places[Counterpart(other, *place)].start;
	} else if (position.IsValid()) {
		position = PositionIn(other, position.GetIndex());
	}
	expression.SetQueryLocation(position);
}

unique_ptr<QueryNode> KeptBinding::TreeOf(ClientContext &context, const ShapedText &other) const {
	auto copy = tree->Copy();
	vector<CastExpression *> casts;
	EachParsed(*copy, [&](ParsedExpression &expression) {
		if (auto child = ChildOfCast(expression); child && IsConstant(*child)) {
			auto place = PlaceOf(*child);
			if (IsMoved(*child) || (place && !text.HasSameValue(*place, other, Counterpart(other, *place)))) {
				casts.push_back(&expression.Cast<CastExpression>());
			}
		}
		MoveTo(other, expression);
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

bool KeptBinding::Restore(Binder &binder, const ShapedText &other, BoundStatement &statement) const {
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
	EachExpression(*copy,
	               [&](Bound &expression) { EachPartOf(*expression, [&](Expression &part) { MoveTo(other, part); }); });
	std::tie(statement.plan, statement.names, statement.types) = std::tuple(std::move(copy), names, types);
	(binder.*MemberOf(BinderCounters()))->bound_tables = table_count;
	binder.GetStatementProperties() = properties;
	binder.GetStatementProperties().RegisterDBRead(catalog, context);
	for (auto &lookup : dependencies.lookups) {
		NoteDependency(context, catalog, lookup.schema, lookup.name, FindEntry(state, lookup.schema, lookup.name));
	}
	for (auto &[schema, name] : referenced_objects) {
		// Views leave no scan in the plan, but privileges are checked for their names.
		auto entry = RunsCostlyChecks() ? FindEntry(state, schema, name) : nullptr;
		auto is_noted = [&](const Dependencies::Lookup &lookup) { return lookup.entry.lock() == entry; };
		auto noted = entry ? BindLog::Of(context)->looked_up : nullptr;
		LBX_INVARIANT(!entry || (noted && std::any_of(noted->lookups.begin(), noted->lookups.end(), is_noted)),
		              "a copied binding depends on each relation that its statement names");
		NoteLookup(context, EntryLookupInfo(CatalogType::TABLE_ENTRY, name), schema, name);
	}
	return true;
}

} // namespace lbx
