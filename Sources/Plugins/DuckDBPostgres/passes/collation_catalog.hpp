// What the session has told the engine of collations. The target Collations writes it as the texts of macros:
//
//   default ␞ * ␞ schema ␟ relation ␞ schema ␟ relation ␟ column ␟ collation ␞ …
//
// lbx_collations has every relation of the source, and those of their columns whose collation is not the default. With
// the record * the default is the whole database's. An own table whose columns name collations has a macro to itself.
#pragma once
#include "../functions/functions.hpp"

#include <string_view>

namespace lbx {

// A name such as "libc:en_US.UTF-8" may follow the marks ? and =. In its place, "!ltree" is a type that is held as
// text, and "!!address" a composite type with a field that has a collation of its own.
struct Collation {
	// TABLE is the order of bytes of a relation that has no collations. It yields to a column that names one.
	// INNER_CLAUSE is a clause in a subquery or a view, which yields to one in the query around it.
	enum Strength { DEFAULT, TABLE, COLUMN, INNER_CLAUSE, CLAUSE };
	static constexpr std::string_view BY_BYTES = "C";

	Strength strength = DEFAULT;
	// Empty for the default.
	string name;
	// Of a row, or of the rows in an array. Empty if each field has this one.
	std::vector<Collation> fields = {};

	void Merge(const Collation &other) {
		if (other.strength > strength) {
			strength = other.strength;
			name = other.name;
		}
		fields.resize(std::max(fields.size(), other.fields.size()));
		for (size_t i = 0; i < other.fields.size(); i++) {
			fields[i].Merge(other.fields[i]);
		}
	}
	Collation Field(size_t place) const { return place < fields.size() ? fields[place] : Collation{strength, name}; }
	bool IsLostType() const { return name.rfind('!', 0) == 0; }
	// Whether it may order otherwise than the source's.
	bool IsUnverified() const { return name.rfind('?', 0) == 0; }
	bool IsNondeterministic() const { return name.find('=') < name.find_first_not_of("?="); }
	string Locale() const { return name.substr(std::min(name.find_first_not_of("?="), name.size())); }
};

// Valid while the statement is planned.
class CollationCatalog {
public:
	static CollationCatalog OfDatabase(ClientContext &context);
	static CollationCatalog OfTable(ClientContext &context, const string &schema, const string &name);

	bool IsEmpty() const { return text.empty(); }
	std::string_view Default() const { return text.substr(0, text.find(RECORD)); }
	bool CoversAll() const;
	bool Has(const string &schema, const string &name) const;
	Collation Of(const string &schema, const string &name, const string &column) const;
	// Whether any column of this name has a type that may be held as text.
	bool HasLostType(const string &column) const;

private:
	static constexpr char RECORD = '\x1E';
	static constexpr char FIELD = '\x1F';

	CollationCatalog(ClientContext &context, const string &macro_name);
	static string Path(const string &schema, const string &name);

	std::string_view text;
};

} // namespace lbx
