// Full text search. A tsvector and a tsquery are held as the texts that PostgreSQL writes of them; these are what functions read them into.
#pragma once
#include "../rows.hpp"

#include <functional>

namespace lbx {

// tsvector: for each lexeme its positions, from 1, with their weights: 0 for D up to 3 for A.
struct Document {
	static constexpr int POSITION_MAX = 16383;
	using Places = std::map<int, int>;

	std::map<string, Places> lexemes;

	static Document Read(std::string_view text);
	string Text() const;
	void Add(const string &lexeme, int64_t position, int weight = 0);
};

// tsquery. Operators stand in the order in which they bind.
struct Search {
	enum Kind { EMPTY, OR, AND, PHRASE, NOT, LEXEME };
	// Makes the part of a query that a word in it stands for.
	using Normalizer = std::function<Search(const Search &word)>;

	Kind kind = EMPTY;
	string lexeme;
	bool is_prefix = false;
	int weights = 0; // a bit each; none is any
	int distance = 0;
	vector<Search> parts;
	int depth = 0;
	// Positions of stop words that were dropped at its ends, which a phrase around it must pass over.
	int before = 0;
	int behind = 0;

	static Search Read(std::string_view text, const Normalizer &normalizer = nullptr);
	// An empty side is left out.
	static Search Joined(Kind kind, Search left, Search right, int distance = 1);
	static Search Negated(Search part);
	string Text() const;
};

// Where a token stands in its text. One that has parts is left out for them.
struct TokenPlace {
	size_t begin;
	size_t end;
	// Among the lexemes; -1 for markup.
	int64_t number;
};

// The lexemes of a text, one a position; a stop word is empty. Throws 42704 for an unknown configuration.
vector<string> Lexemes(std::string_view configuration, std::string_view text, vector<TokenPlace> *places = nullptr);
// ts_headline: an excerpt in which the words of the search are marked.
string Headline(std::string_view configuration, std::string_view text, const Search &search, std::string_view options);

bool Matches(const Document &document, const Search &search);
// ts_rank, with the worth of the weights D to A, and its bits of normalization.
float Rank(const Document &document, const Search &search, const std::array<float, 4> &worth, int normalization);
// ts_rank_cd: by how close to each other the words of the search stand (Clarke, Cormack and Tudhope, 1999).
float RankByCovers(const Document &document, const Search &search, const std::array<float, 4> &worth, int normalization);

} // namespace lbx
