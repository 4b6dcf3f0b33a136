internal import Base
internal import Mirrors

extension MySQLServer {
    /// Files that are searched for the rows of an XA transaction.
    private static let searchedFilesMax = 3
    /// A larger file is not read for its last GTID: a server that busy soon logs another.
    private static let searchedBytesMax: UInt64 = 64 << 20

    /// A stream of the tables' changes.
    func stream(_ tables: [FollowedTable], at start: BinlogPosition) throws(LeibrixError) -> BinlogStream {
        // By what a migration would change: the stream outlasts one.
        var labels: [[String]: String] = [:]
        var hashColumns: [[String]: Int] = [:]
        var prepared: [String: Set<Int>] = [:]
        var unsearched: [BinlogPosition]?
        let lookups = BinlogDecoder.Lookups(
            prepared: { [self] (xid) throws(LeibrixError) -> Set<Int>? in
                if unsearched == nil {
                    let older = try files().map(\.end).filter { $0.file < start.file }
                    unsearched = Array((older + [start]).suffix(Self.searchedFilesMax))
                }
                while prepared[xid] == nil, let end = unsearched?.popLast() {
                    let earlier = try statements(of: tables, at: end.fileStart)
                    try earlier.read(to: end.packed)
                    prepared.merge(earlier.decoder.prepared) { later, _ in later }
                }
                return prepared.removeValue(forKey: xid)
            },
            label: { [self] (table, column, place) throws(LeibrixError) -> String? in
                let key = table.path + ["\(column) \(place)", table.columns[column].declared, table.creationTime ?? ""]
                if labels[key] == nil { labels[key] = try label(place, of: table.columns[column], in: table) }
                return labels[key]
            },
            hasHashColumns: { [self] (table, count) throws(LeibrixError) -> Bool? in
                let key = table.path + [table.creationTime ?? ""]
                if hashColumns[key] ?? 0 < count { hashColumns[key] = try hashColumnCount(of: table) }
                return hashColumns[key].map { $0 >= count }
            })
        return try open(tables, at: start, lookups)
    }

    /// A stream that skips rows.
    func statements(of tables: [FollowedTable], at start: BinlogPosition) throws(LeibrixError) -> BinlogStream {
        try open(tables, at: start, nil)
    }

    /// The protocol's offset has 32 bits, so a later place is reached by reading its file from the beginning.
    private func open(_ tables: [FollowedTable], at start: BinlogPosition, _ lookups: BinlogDecoder.Lookups?)
        throws(LeibrixError) -> BinlogStream
    {
        let first = start.offset > UInt32.max ? start.fileStart : start
        let stream = try BinlogStream(self, BinlogDecoder(tables, at: first, ignoresCase: try ignoresCase(), lookups))
        try stream.read(to: start.packed)
        return stream
    }

    /// nil without GTIDs.
    func transaction(before position: BinlogPosition) throws(LeibrixError) -> GlobalTransaction? {
        let (mode, isAlwaysOn) = (try variable("gtid_mode"), try isMariaDB())
        guard mode == "ON" || isAlwaysOn else { return nil }
        let older = try files().map(\.end).filter { $0.file < position.file }
        for end in (older + [position]).suffix(Self.searchedFilesMax).reversed() {
            guard end.offset <= Self.searchedBytesMax else { break }
            let stream = try statements(of: [], at: end.fileStart)
            try stream.read(to: end.packed)
            if stream.decoder.transactionCount > 0 { return stream.decoder.transaction }
        }
        return nil
    }

    /// Searches the log from its newest file on.
    func position(after transaction: GlobalTransaction) throws(LeibrixError) -> UInt64? {
        for end in try files().map(\.end).reversed() {
            let stream = try statements(of: [], at: end.fileStart)
            while case let before = stream.decoder.position.packed, before < end.packed {
                let wasInside = stream.decoder.transaction == transaction
                try stream.read(to: before + 1)
                if wasInside, stream.decoder.transaction != transaction { return before }
            }
            if stream.decoder.transaction == transaction { return end.packed }
        }
        return nil
    }

    private func ignoresCase() throws(LeibrixError) -> Bool { try variable("lower_case_table_names") != "0" }
}
