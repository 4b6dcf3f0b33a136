// hashtext and hashtextextended, with PostgreSQL's numbers: programs make keys of advisory locks and of shards with them. The hash is Bob Jenkins'
// lookup3 (2006), with another beginning, and with the lowest byte of the last word left free.
#include "../rows.hpp"

namespace lbx {

namespace {

class Lookup3 {
public:
	Lookup3(std::string_view bytes, uint64_t seed) {
		words.fill(0x9e3779b9 + static_cast<uint32_t>(bytes.size()) + 3923095);
		if (seed != 0) {
			words[0] += static_cast<uint32_t>(seed >> 32);
			words[1] += static_cast<uint32_t>(seed);
			Mix();
		}
		for (; bytes.size() >= 12; bytes.remove_prefix(12)) {
			Add(bytes.substr(0, 12), 0);
			Mix();
		}
		Add(bytes, 8);
		Finish();
	}

	uint64_t Value() const { return static_cast<uint64_t>(words[1]) << 32 | words[2]; }

private:
	static uint32_t Rotated(uint32_t word, int bits) { return word << bits | word >> (32 - bits); }

	void Add(std::string_view bytes, int last_shift) {
		for (idx_t i = 0; i < bytes.size(); i++) {
			words[i / 4] += static_cast<uint32_t>(static_cast<uint8_t>(bytes[i])) << (i % 4 * 8 + (i >= 8 ? last_shift : 0));
		}
	}

	void Mix() {
		idx_t turn = 0;
		for (int bits : {4, 6, 8, 16, 19, 4}) {
			auto &before = words[(turn + 2) % 3];
			words[turn % 3] = (words[turn % 3] - before) ^ Rotated(before, bits);
			before += words[++turn % 3];
		}
	}

	void Finish() {
		idx_t turn = 1;
		for (int bits : {14, 11, 25, 16, 4, 14, 24}) {
			auto before = words[turn++ % 3];
			words[turn % 3] = (words[turn % 3] ^ before) - Rotated(before, bits);
		}
	}

	std::array<uint32_t, 3> words;
};

} // namespace

void AddHashes(Functions &functions) {
	functions.Add(Each("hashtext", {TEXT}, INT4, [](const Row &row) { return static_cast<int32_t>(Lookup3(row.Text(0), 0).Value()); }));
	functions.Add(Each("hashtextextended", {TEXT, INT8}, INT8, [](const Row &row) { return static_cast<int64_t>(Lookup3(row.Text(0), row.Get<int64_t>(1)).Value()); }));
}

} // namespace lbx
