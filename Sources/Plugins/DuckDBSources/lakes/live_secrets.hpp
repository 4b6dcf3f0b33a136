// DuckDB keeps secrets in its catalog, so a statement sees them as they were when it began, and fails when those keys
// expire. Secrets that are created IN lbx_live belong to no transaction: each file is opened with the newest.
#pragma once
#include "../../DuckDBSources/lakes/blob_scheme.hpp"
#include "duckdb/main/secret/secret_manager.hpp"
#include "duckdb/main/secret/secret_storage.hpp"

namespace lbx::lakes {
using namespace duckdb;

class LiveSecrets final : public SecretStorage {
	using Transaction = optional_ptr<CatalogTransaction>;

public:
	LiveSecrets() : SecretStorage("lbx_live", TEMPORARY_STORAGE_OFFSET - 1) {}

	// Always replaces a secret of the same name.
	unique_ptr<SecretEntry> StoreSecret(unique_ptr<const BaseSecret> secret, OnCreateConflict, Transaction) override {
		auto entry = make_uniq<SecretEntry>(std::move(secret));
		entry->persist_type = SecretPersistType::TEMPORARY;
		entry->storage_mode = storage_name;
		lock_guard<mutex> guard(lock);
		entries[entry->secret->GetName()] = make_uniq<SecretEntry>(*entry);
		return entry;
	}

	vector<SecretEntry> AllSecrets(Transaction) override {
		lock_guard<mutex> guard(lock);
		vector<SecretEntry> all;
		for (auto &entry : entries) {
			all.push_back(*entry.second);
		}
		return all;
	}

	void DropSecretByName(const string &name, OnEntryNotFound, Transaction) override {
		lock_guard<mutex> guard(lock);
		entries.erase(name);
	}

	SecretMatch LookupSecret(const string &path, const string &type, Transaction) override {
		lock_guard<mutex> guard(lock);
		SecretMatch best;
		for (auto &entry : entries) {
			if (StringUtil::CIEquals(entry.second->secret->GetType(), type)) {
				best = SelectBestMatch(*entry.second, path, tie_break_offset, best);
			}
		}
		// httpfs takes "?" for the start of options and "\" for a pattern, and has no escape for them. Its
		// compatibility mode reads a key as it is, but turns listing off, so only such paths get it.
		if (best.HasMatch() && path.find_first_of("?\\") != string::npos) {
			auto literal = make_uniq<KeyValueSecret>(static_cast<const KeyValueSecret &>(best.GetSecret()));
			literal->secret_map["s3_url_compatibility_mode"] = Value::BOOLEAN(true);
			best.secret_entry->secret = std::move(literal);
		}
		return best;
	}

	unique_ptr<SecretEntry> GetSecretByName(const string &name, Transaction) override {
		lock_guard<mutex> guard(lock);
		auto found = entries.find(name);
		if (found == entries.end()) {
			return nullptr;
		}
		return make_uniq<SecretEntry>(*found->second);
	}

private:
	mutex lock;
	case_insensitive_map_t<unique_ptr<SecretEntry>> entries;
};

} // namespace lbx::lakes
