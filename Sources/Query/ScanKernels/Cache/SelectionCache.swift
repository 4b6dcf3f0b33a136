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
}

/// The rows that recent filters selected, for the other tiles of their pages.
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

    private mutating func makeNewest(_ signature: String) -> Groups {
        guard let index = entries.lastIndex(where: { $0.signature == signature }) else { return [:] }
        entries.append(entries.remove(at: index))
        return entries[entries.count - 1].groups
    }

    mutating func add(_ added: Groups, to signature: String) {
        var groups = makeNewest(signature)
        if entries.last?.signature == signature { bytes -= entries.removeLast().bytes }
        groups.merge(added) { $1 }
        let size = groups.values.reduce(signature.utf8.count) { $0 + $1.rows.bytes + 96 }
        entries.append((signature, groups, size))
        bytes += size
    }

    mutating func limit(to budget: Int) {
        while !entries.isEmpty, bytes > budget || entries.count > KernelLimits.selectionsMax {
            bytes -= entries.removeFirst().bytes
        }
    }
}
