// SHA-2, and of pgcrypto what hashes. OpenSSL computes them.
#include "../rows.hpp"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rand.h>

namespace lbx {

using namespace duckdb;

static string Digest(const string &name, std::string_view bytes, std::optional<std::string_view> key = std::nullopt) {
	auto kind = EVP_get_digestbyname(name.c_str());
	unsigned char digest[EVP_MAX_MD_SIZE];
	unsigned size = 0;
	auto data = const_data_ptr_cast(bytes.data());
	if (!kind || (key ? !HMAC(kind, key->data(), key->size(), data, bytes.size(), digest, &size) : !EVP_Digest(data, bytes.size(), digest, &size, kind, nullptr))) {
		Fail(failures::INVALID_OPTION, "22023", "there is no hash algorithm \"" + name + "\"\nThere are md5, sha1, sha224, sha256, sha384 and sha512.");
	}
	return string(const_char_ptr_cast(digest), size);
}

static void RandomBytes(DataChunk &input, ExpressionState &, Vector &result) {
	// Other bytes for each row, also of a constant length.
	input.Flatten();
	auto make = [](const Row &row) {
		auto count = row.Get<int32_t>(0);
		string bytes(std::clamp(count, 1, 1024), 0);
		if (bytes.size() != idx_t(count) || RAND_bytes(data_ptr_cast(bytes.data()), count) != 1) {
			Fail(failures::INVALID_OPTION, "39000", "cannot make " + std::to_string(count) + " random bytes\nAsk for 1 to 1024.");
		}
		return bytes;
	};
	RunRows(input, result, make, false);
}

void AddDigests(Functions &functions) {
	const LogicalType bytea = LogicalType::BLOB;
	for (auto name : {"sha224", "sha384", "sha512"}) {
		functions.Add(Each(name, {bytea}, bytea, [name](const Row &row) { return Digest(name, row.Text(0)); }));
	}
	for (auto &type : {TEXT, bytea}) {
		functions.Add(Each("digest", {type, TEXT}, bytea, [](const Row &row) { return Digest(row.Copy(1), row.Text(0)); }));
		functions.Add(Each("hmac", {type, type, TEXT}, bytea, [](const Row &row) { return Digest(row.Copy(2), row.Text(0), row.Text(1)); }));
	}
	ScalarFunction random("gen_random_bytes", {INT4}, bytea, RandomBytes);
	random.SetStability(FunctionStability::VOLATILE);
	functions.Add(random);
}

} // namespace lbx
