#include "aggregate.hpp"
#include "../changes/row_sets.hpp"
#include "ordering.hpp"

#include <numeric>

namespace lbx {
using namespace duckdb;

shared_ptr<StringIds> StringIds::Of(const string &dataset, const string &column) {
	static std::mutex registry_lock;
	static std::map<std::pair<string, string>, weak_ptr<StringIds>> registry;
	static uint64_t last_serial = 0;
	std::lock_guard<std::mutex> guard(registry_lock);
	for (auto entry = registry.begin(); entry != registry.end();) {
		entry = entry->second.expired() ? registry.erase(entry) : std::next(entry);
	}
	auto &slot = registry[{dataset, column}];
	if (auto known = slot.lock()) {
		// Strings of retired epochs stay, so a column with ever new values starts again.
		if (std::lock_guard<std::mutex> own(known->lock); known->numbering.Count() < 2 * COUNT_MAX) {
			return known;
		}
	}
	auto ids = make_shared_ptr<StringIds>();
	ids->serial = ++last_serial;
	slot = ids;
	return ids;
}

Term Term::Copy() const {
	Term copy{role, expression->Copy(), signature};
	std::tie(copy.is_bucket, copy.ids, copy.statistic, copy.is_private) =
		std::tie(is_bucket, ids, statistic, is_private);
	copy.grain = is_bucket ? grain : 0;
	copy.second = second ? second->Copy() : nullptr;
	return copy;
}

LogicalType Term::Type() const {
	if (gives_values) {
		return LogicalType::BLOB;
	}
	switch (role) {
	case LBX_COUNT:
	case LBX_DISTINCT:
		return LogicalType::BIGINT;
	case LBX_STATISTIC:
		return statistic->type;
	case LBX_SUM:
		return expression->return_type.IsFloating() ? LogicalType::DOUBLE : LogicalType::HUGEINT;
	case LBX_BITMAP:
		return LogicalType::BLOB;
	default:
		return expression->return_type;
	}
}

EpochAggregate::EpochAggregate(const shared_ptr<Snapshot> &snapshot, ExpressionSettings settings_p)
	: snapshot(snapshot), settings(std::move(settings_p)), dataset(snapshot->dataset.id),
	  settings_text(settings.Text()), names(snapshot->names) {}

void EpochAggregate::Reads(const ScanBindData &scan) {
	std::tie(relation, table, table_facts) = std::tuple(scan.schema + "." + scan.name, scan.live, scan.facts);
}

void EpochAggregate::Reads(const DerivedInput &input) {
	relation = "result " + std::to_string(input.number);
	std::tie(derived_input, held_rows) = std::tuple(input.number, input.columns);
}

void EpochAggregate::EachExpression(const std::function<void(const Expression &)> &visit) const {
	for (auto &term : terms) {
		visit(*term.expression);
		if (term.second) {
			visit(*term.second);
		}
	}
	for (auto &condition : conditions) {
		visit(*condition);
	}
	if (ordering) {
		ordering->EachExpression([&](Bound &expression) { visit(*expression); });
	}
}

// x::numeric leaves a call that changes nothing and cannot be stored.
static void RemoveNumericMarkers(Bound &expression) {
	ExpressionIterator::EnumerateChildren(*expression, RemoveNumericMarkers);
	if (FunctionName(*expression) == "lbx_numeric") {
		auto &value = expression->Cast<BoundFunctionExpression>().children[0];
		if (value->return_type == expression->return_type) {
			expression = std::move(value);
		}
	}
}

Term EpochAggregate::MakeTerm(lbx_role role, Bound expression) const {
	RemoveNumericMarkers(expression);
	NameColumns(expression, names);
	Term term{role, std::move(expression)};
	term.signature = Signature(*term.expression, settings);
	if (term.IsMeasure() && !term.signature.empty()) {
		term.signature.insert(0, std::to_string(role));
	}
	if (role == LBX_BITMAP && !term.expression->return_type.IsIntegral()) {
		term.ids = StringIds::Of(dataset, LastingSignatureOf(term));
		term.signature += term.signature.empty() ? "" : std::to_string(term.ids->serial);
	}
	return term;
}

string EpochAggregate::LastingSignatureOf(const Term &term) const {
	auto signature = term.signature;
	if (HasLookup(*term.expression)) {
		auto own = Signature(*term.expression, settings);
		if (auto place = signature.find(own); place != string::npos) {
			signature.replace(place, own.size(), LastingSignature(*term.expression, settings));
		}
	}
	return signature;
}

idx_t EpochAggregate::Add(lbx_role role, Bound expression) {
	return Add(MakeTerm(role, std::move(expression)));
}

Term EpochAggregate::MakeStatistic(const Statistic &statistic, Bound expression, Bound second) const {
	auto term = MakeTerm(LBX_STATISTIC, std::move(expression));
	term.statistic = statistic;
	if (second) {
		auto other = MakeTerm(LBX_STATISTIC, std::move(second));
		term.second = std::move(other.expression);
		term.signature = term.signature.empty() || other.signature.empty() ? "" : term.signature + other.signature;
	}
	term.signature += term.signature.empty() ? "" : statistic.Signature();
	return term;
}

idx_t EpochAggregate::AddStatistic(const Statistic &statistic, Bound expression, Bound second) {
	return Add(MakeStatistic(statistic, std::move(expression), std::move(second)));
}

bool EpochAggregate::AddRebound(const Term &term, LookupRebinder &rebinder) {
	auto &copy = terms.emplace_back(term.Copy());
	auto changes = [](const Bound &own) {
		return own && (LooksUpTable(*own) || ReadsDerived(*own) || own->HasParameter());
	};
	if (!changes(copy.expression) && !changes(copy.second)) {
		return true;
	}
	if (!rebinder.Rebind(copy.expression) || (copy.second && !rebinder.Rebind(copy.second))) {
		return false;
	}
	copy = copy.statistic ? MakeStatistic(*term.statistic, std::move(copy.expression), std::move(copy.second))
	                      : MakeTerm(copy.role, std::move(copy.expression));
	copy.is_private = term.is_private;
	return true;
}

idx_t EpochAggregate::Add(Term term) {
	for (idx_t i = 0; i < terms.size(); i++) {
		if (terms[i].role == term.role && terms[i].signature == term.signature) {
			return i;
		}
	}
	terms.push_back(std::move(term));
	return terms.size() - 1;
}

idx_t EpochAggregate::AddBucket(Bound column, int64_t grain) {
	auto bucket = std::find_if(terms.begin(), terms.end(), [](auto &term) { return term.is_bucket; });
	if (bucket == terms.end()) {
		bucket = terms.insert(bucket, MakeTerm(LBX_KEY, std::move(column)));
	}
	bucket->is_bucket = true;
	bucket->grain = std::gcd(bucket->grain, grain);
	bucket->signature = "bucket " + std::to_string(bucket->grain) + Signature(*bucket->expression, settings);
	return bucket - terms.begin();
}

shared_ptr<Snapshot> EpochAggregate::Dataset() const {
	if (auto held = snapshot.lock()) {
		return held;
	}
	throw BinderException("lbx:replan relation \"%s\" was replaced after the statement was planned", relation);
}

vector<LogicalType> EpochAggregate::Types() const {
	vector<LogicalType> types;
	for (auto index : outputs) {
		types.push_back(terms[index].Type());
	}
	return types;
}

bool EpochAggregate::HasSets() const {
	return NeedsKernel() || std::any_of(terms.begin(), terms.end(), [](auto &term) { return term.role == LBX_BITMAP; });
}

bool EpochAggregate::NeedsKernel() const {
	return std::any_of(terms.begin(), terms.end(),
	                   [](auto &term) { return term.role == LBX_DISTINCT || term.role == LBX_STATISTIC; });
}

bool EpochAggregate::IsPruned(const lbx_row_group &group) const {
	return std::any_of(bounds.begin(), bounds.end(),
	                   [&](auto &bound) { return !ZoneOf(group, bound.first).Overlaps(bound.second); });
}

string EpochAggregate::Key() const {
	std::set<string> filters;
	for (auto &term : terms) {
		if (term.role == LBX_FILTER) {
			filters.insert(term.signature);
		}
	}
	auto key = " of " + std::to_string(relation.size()) + ":" + relation + " in " + settings_text;
	for (auto index : outputs) {
		key += "," + terms[index].signature;
	}
	for (auto &filter : filters) {
		key += " where " + filter;
	}
	// Its filters were made before the derived relations had rows, so they may say less than its conditions.
	for (idx_t i = 0; RunsWhole() && i < (origin ? origin->conditions : conditions).size(); i++) {
		key += " if " + Signature(*(origin ? origin->conditions : conditions)[i], settings);
	}
	key += ordering ? ordering->Signature(settings) : "";
	if (range.is_set) {
		key += " while " + terms[time_term].signature + std::to_string(range.low) + " " + std::to_string(range.high);
	}
	return key;
}

void EpochAggregate::Assign(shared_ptr<Assignment> next) {
	std::lock_guard<std::mutex> guard(lock);
	assignment.swap(next);
}

shared_ptr<Assignment> EpochAggregate::Assigned() {
	std::lock_guard<std::mutex> guard(lock);
	return assignment;
}

bool IsInStatistics(const EpochAggregate &aggregate, const Snapshot &rows, idx_t index) {
	if (!rows.HasExactStatistics(index)) {
		return false;
	}
	auto &group = rows.Group(index);
	return std::all_of(aggregate.terms.begin(), aggregate.terms.end(), [&](const Term &term) {
		auto column = ColumnOf(*term.expression);
		if (column && term.role != LBX_COLUMN &&
		    group.columns[column->binding.column_index].statistics.null_count == LBX_NULLS_UNKNOWN) {
			return false;
		}
		if (term.role == LBX_COUNT) {
			return column || (ConstantOf(*term.expression) && !ConstantOf(*term.expression)->IsNull());
		}
		if (column && (term.role == LBX_MIN || term.role == LBX_MAX)) {
			auto &known = group.columns[column->binding.column_index].statistics;
			return known.kind == LBX_BOUND_INTEGER || known.kind == LBX_BOUND_DOUBLE || known.null_count == group.rows;
		}
		return term.role == LBX_COLUMN;
	});
}

void EpochAggregate::Finish() {
	EachExpression([&](const Expression &expression) { has_slots |= expression.HasParameter(); });
	for (idx_t i = 0; i < terms.size(); i++) {
		if (terms[i].role == LBX_KEY) {
			outputs.insert(outputs.begin() + key_count++, i);
		} else if (terms[i].IsMeasure()) {
			outputs.push_back(i);
		} else if (lbx_time_range bound; terms[i].role == LBX_FILTER) {
			if (auto column = RangeOf(*terms[i].expression, settings.IsUTC(), bound); column.IsValid()) {
				bounds.emplace_back(column.GetIndex(), bound);
			}
		}
	}
	LookupVersions versions;
	for (auto &term : terms) {
		if (HasLookup(*term.expression)) {
			versions.Add(*term.expression);
			term.lasting_signature = LastingSignatureOf(term);
		}
	}
	auto rows = Dataset();
	idx_t next = 0;
	for (auto [epoch, groups] : rows->dataset.epochs) {
		for (idx_t i = 0; i < groups; i++, next++) {
			if (i % SLICE_GROUPS == 0) {
				slices.push_back({epoch, rows->GroupStart(next), 0, INT64_MAX, INT64_MIN, false, true, true, false,
				                  rows->IsOfTable() && (epoch & LBX_HIDDEN_ROWS_MASK) == 0});
			}
			auto &slice = slices.back();
			auto &group = rows->Group(next);
			auto zone = time_column.IsValid() ? ZoneOf(group, time_column.GetIndex()) : Zone{0, 0, false};
			// What the kernels keep of a row group does not depend on its hidden rows.
			group_keys.emplace_back(HasRowIDs(*rows) ? epoch & ~uint64_t(LBX_HIDDEN_ROWS_MASK) : epoch, i);
			slice.rows += group.rows;
			slice.lookup_version = MurmurHash64(slice.lookup_version + versions.Of(group));
			slice.is_absent |= rows->IsAbsent(next);
			slice.time_min = MinValue(slice.time_min, zone.min);
			slice.time_max = MaxValue(slice.time_max, zone.max);
			slice.has_null_times |= zone.has_nulls;
			slice.is_pruned &= IsPruned(group);
			slice.is_in_statistics &= key_count == 0 && IsInStatistics(*this, *rows, next);
		}
	}
}

bool HasTemplates(const QueryFacts &facts) {
	return std::any_of(facts.aggregates.begin(), facts.aggregates.end(), [](auto &own) { return own->IsTemplate(); });
}

void NoteAggregates(QueryFacts &facts) {
	if (HasTemplates(facts)) {
		return;
	}
	facts.key = facts.plan;
	for (auto &aggregate : facts.derived_aggregates) {
		facts.key += facts.plan.empty() ? "" : aggregate->Key();
	}
	for (auto &aggregate : facts.aggregates) {
		facts.key += facts.plan.empty() ? "" : aggregate->Key();
		auto snapshot = aggregate->Dataset();
		if (auto relation = FindRelation(facts, *snapshot)) {
			// Only its holders know how few rows they need.
			relation->scan_rows_max += snapshot->IsSpread() ? snapshot->RowCount() : 0;
			bool is_own = aggregate->time_column == snapshot->dataset.time_column;
			AddTimeRange(*relation, *snapshot, is_own ? aggregate->written_range : ALL_TIMES);
		}
	}
}

} // namespace lbx
