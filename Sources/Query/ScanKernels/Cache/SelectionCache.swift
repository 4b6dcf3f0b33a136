/// A range of one time column.
struct TimeCut: Sendable {
    private let column: String
    private let low: Int64
    private let high: Int64

    /// nil for a scan without a range.
    init?(_ scan: Scan, of request: Request) {
        guard let range = scan.range else { return nil }
        (column, low, high) = (request.columns[request.timeColumn].signature, range.low, range.high)
    }

    func contains(_ other: TimeCut?) -> Bool {
        other.map { $0.column == column && low <= $0.low && $0.high <= high } ?? false
    }
}

struct CachedSelection: Sendable {
    let rows: Selection
    /// Those that were looked at to find them.
    let rowsRead: Int
    /// If set, only the rows in it were tested.
    var cut: TimeCut?
    let filterVersion: UInt64
    /// Of a kept condition: the only rows that were tested.
    var tested: Selection?

    var bytes: Int { rows.bytes + (tested?.bytes ?? 0) + 96 }
}

/// The rows that recent filters selected, for the other tiles of their pages; or those that passed a condition.
struct SelectionCache: Sendable {
    typealias Groups = [GroupKey: CachedSelection]

    /// The least recently used first.
    private var entries: [(signature: String, groups: Groups, bytes: Int)] = []
    private(set) var bytes: Int = 0
    private(set) var hits: Int = 0

    mutating func groups(of signature: String) -> Groups {
        let groups: Groups = makeNewest(signature)
        if !groups.isEmpty { hits += 1 }
        return groups
    }

    func contains(_ signature: String) -> Bool { entries.contains { $0.signature == signature } }

    private mutating func makeNewest(_ signature: String) -> Groups {
        guard let index = entries.lastIndex(where: { $0.signature == signature }) else { return [:] }
        entries.append(entries.remove(at: index))
        return entries[entries.count - 1].groups
    }

    mutating func add(_ added: Groups, to signature: String) {
        var groups = makeNewest(signature)
        if entries.last?.signature == signature { bytes -= entries.removeLast().bytes }
        groups.merge(added) { $1 }
        let size = groups.values.reduce(signature.utf8.count) { $0 + $1.bytes }
        entries.append((signature, groups, size))
        bytes += size
    }

    /// Unless the entry was evicted meanwhile.
    mutating func add(_ selection: CachedSelection, of group: GroupKey, to signature: String) {
        guard let index = entries.lastIndex(where: { $0.signature == signature }) else { return }
        let added: Int = selection.bytes - (entries[index].groups.updateValue(selection, forKey: group)?.bytes ?? 0)
        entries[index].bytes += added
        bytes += added
    }

    /// For entries that stay in use while their dataset is refreshed.
    mutating func keep(epochs: Set<UInt64>) {
        for index in entries.indices {
            for (group, retired) in entries[index].groups where !epochs.contains(group.epoch) {
                entries[index].groups[group] = nil
                entries[index].bytes -= retired.bytes
                bytes -= retired.bytes
            }
        }
    }

    mutating func limit(to budget: Int) {
        while !entries.isEmpty, bytes > budget || entries.count > KernelLimits.selectionsMax {
            bytes -= entries.removeFirst().bytes
        }
    }
}
