package import Base
internal import Catalog

/// What a transaction is about to write to the control store once its tables have committed. It is stored as a setting,
/// so that whoever opens those tables after a crash can complete the commit.
package struct CommitIntent: Sendable {
    private struct Entry: Sendable {
        let write: ControlWrite
        /// The record that it replaces.
        let was: String?
    }

    /// The tables' commit records it too.
    package let number: Int64
    private let entries: [Entry]

    /// Of all settings that have to do with a tenant's commits.
    package static func prefix(of tenant: String) -> String { "commit/\(ControlKey.part(tenant))/" }

    package static func setting(tenant: String, database: String) -> String {
        prefix(of: tenant) + "intent/" + ControlKey.part(database)
    }

    /// The setting that has the number of the last intent whose writes were made.
    package static func completion(tenant: String, database: String) -> String {
        prefix(of: tenant) + "completed/" + ControlKey.part(database)
    }

    /// Epochs are left out: those of a dropped dataset are deleted anyway. `current` finds a stored record.
    package init(number: Int64, _ writes: [ControlWrite], current: (ControlKey) -> ControlRecord?) {
        self.number = number
        entries = writes.compactMap { write in
            if case .epoch = write.key { return nil }
            guard case .put(let record) = write else { return Entry(write: write, was: current(write.key)?.text) }
            return Entry(write: .put(record.definition), was: current(write.key)?.text)
        }
    }

    package init(text: String) throws(LeibrixError) {
        let json: JSON = try JSON.parse(text)
        let items: [JSON] = json["writes"]?.array ?? []
        entries = items.compactMap { item in ControlWrite(json: item).map { Entry(write: $0, was: item["was"]?.string) }
        }
        guard let number = json["number"]?.integer, entries.count == items.count else {
            throw LeibrixError(
                .io, "an unfinished commit cannot be read", hint: "Start the release that has written it.")
        }
        self.number = number
    }

    package var text: String {
        let items: [JSON] = entries.map {
            .object(($0.write.json.members ?? []) + [JSON.Member("was", .optional($0.was))])
        }
        return (["number": .integer(number), "writes": .array(items)] as JSON).text()
    }

    /// The writes that are still to be made, and the keys that somebody else has written since. A dataset keeps what
    /// this process has loaded of it, unless it is another one now.
    package func remainder(current: (ControlKey) -> ControlRecord?) -> (writes: [ControlWrite], lost: [ControlKey]) {
        var (writes, lost): ([ControlWrite], [ControlKey]) = ([], [])
        let last: [ControlKey: ControlWrite] = Dictionary(entries.map { ($0.write.key, $0.write) }) { $1 }
        for entry in entries {
            let stored: ControlRecord? = current(entry.write.key)
            let wanted: String? = if case .put(let record)? = last[entry.write.key] { record.text } else { nil }
            guard stored?.text == entry.was else {
                if stored?.text != wanted { lost.append(entry.write.key) }
                continue
            }
            guard case .put(.dataset(let new)) = entry.write, case .dataset(var own)? = stored else {
                writes.append(entry.write)
                continue
            }
            own.spec = new.spec
            writes += own.id == new.id ? [.put(.dataset(own))] : [.delete(entry.write.key), entry.write]
        }
        return (writes, lost)
    }
}

extension ControlRecord {
    /// Without what a process has loaded of it.
    package var definition: ControlRecord {
        guard case .dataset(let dataset) = self else { return self }
        return .dataset(DatasetRecord(spec: dataset.spec, createdMicros: dataset.createdMicros))
    }

    fileprivate var text: String { definition.encoded.value }
}

extension LeibrixError {
    /// Of a commit that is decided, and that the control store has not taken yet.
    package static let unfinishedCommitState: String = "40003"
}
