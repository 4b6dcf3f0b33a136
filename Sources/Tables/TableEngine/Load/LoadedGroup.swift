// A load's row groups in a commit record. CommitCoding lists the operations.
internal import Base
internal import Catalog
internal import ColumnStore
internal import Synchronization

/// A row group whose rows a commit inserts from a file.
struct LoadedGroup {
    let table: TableID
    let saved: CheckpointManifest.Group

    /// nil if the transaction has ended all of its rows again.
    init?(_ spill: GroupSpill, of view: ReadView) {
        let (rows, ended) = spill.store.locked { _ in (spill.group.rows, spill.group.endedSlots) }
        var live: [UInt8]?
        var hidden = 0
        if !ended.isEmpty {
            var bits = [UInt8](repeating: 0, count: (rows + 7) / 8)
            let after = ReadView(snapshot: view.snapshot, own: view.own, command: .max)
            for slot in 0..<rows {
                if unsafe spill.group.access.pointee.isVisible(slot, after) {
                    bits[slot >> 3] |= 1 << UInt8(slot & 7)
                } else {
                    hidden += 1
                }
            }
            live = bits
        }
        guard hidden < rows else { return nil }
        table = spill.store.id
        saved = CheckpointManifest.Group(number: spill.group.number, rows: rows, file: spill.file, live: live)
    }

    init(_ reader: inout PayloadReader) throws(LeibrixError) {
        table = TableID(try reader.number(UInt32.self))
        let (number, rows) = (Int(try reader.number(UInt32.self)), Int(try reader.number(UInt32.self)))
        let file = try Self.fileName(&reader)
        let live = try reader.number(UInt8.self) == 1 ? try reader.bytes((rows + 7) / 8) : nil
        saved = CheckpointManifest.Group(number: number, rows: rows, file: file, live: live)
    }

    func encode(into out: inout [UInt8]) {
        out.append(CommitOperation.loaded)
        out.add(table.rawValue)
        out.add(UInt32(saved.number))
        out.add(UInt32(saved.rows))
        out.add(text: saved.file)
        out.append(saved.live == nil ? 0 : 1)
        out += saved.live ?? []
    }

    private static func fileName(_ reader: inout PayloadReader) throws(LeibrixError) -> String {
        let name = try reader.text()
        guard LoadFiles.isOne(name), !name.utf8.contains(UInt8(ascii: "/")) else {
            throw PayloadReader.damaged("the name of a file")
        }
        return name
    }

    /// The files that a commit record needs, from its first operation.
    static func files(of payload: [UInt8]) throws(LeibrixError) -> [String] {
        guard payload.first == CommitOperation.files else { return [] }
        var reader = PayloadReader(payload)
        _ = try reader.skip(1)
        return try files(&reader)
    }

    static func files(_ reader: inout PayloadReader) throws(LeibrixError) -> [String] {
        var names: [String] = []
        for _ in 0..<(try reader.number(UInt32.self)) { names.append(try fileName(&reader)) }
        return names
    }
}

/// The groups that one commit record takes from files.
struct LoadedGroups {
    private struct Key: Hashable {
        let store: ObjectIdentifier
        let group: Int
    }

    /// nil for a group that is encoded already, or has no live row.
    private var groups: [Key: LoadedGroup?] = [:]
    private var files: [String] = []

    /// Readers of changes get their rows from the log, so a table in `watched` takes none from files.
    init(_ transaction: TableTransaction, watched: Set<TableID>) {
        guard let load = transaction.load else { return }
        let stores = transaction.current.stores
        for spill in load.spilled where stores[spill.store.id] === spill.store && !watched.contains(spill.store.id) {
            let group = LoadedGroup(spill, of: transaction.view)
            groups[Key(store: ObjectIdentifier(spill.store), group: spill.group.number)] = .some(group)
            if group != nil { files.append(spill.file) }
        }
    }

    @inline(__always)
    func contains(_ row: RowID, of store: TableStore) -> Bool {
        !groups.isEmpty && groups[Key(store: ObjectIdentifier(store), group: row.group)] != nil
    }

    func encodeFiles(into out: inout [UInt8]) {
        guard !files.isEmpty else { return }
        out.append(CommitOperation.files)
        out.add(UInt32(files.count))
        for file in files { out.add(text: file) }
    }

    /// The row's group, the first time that it is asked for.
    mutating func take(_ row: RowID, of store: TableStore) -> LoadedGroup? {
        groups.updateValue(nil, forKey: Key(store: ObjectIdentifier(store), group: row.group)).flatMap(\.self)
    }
}

extension TableTransaction {
    /// Replay: the group becomes the table's last. Returns its number here.
    func replay(_ loaded: LoadedGroup, from files: LoadFiles) throws(LeibrixError) -> Int {
        let store = try store(loaded.table)
        var saved = loaded.saved
        guard saved.rows <= store.rowsPerGroup else { throw PayloadReader.damaged("a row group is too large") }
        saved.number = store.locked { $0.nextGroup }
        try store.attach(try RowGroupStore.restored(saved, of: store, in: files.directory, files.disk), saved)
        // Nobody reads during replay, so the rows need no stamps. The empty entry makes the commit take its number.
        note(.insert, store, RowID(group: saved.number, slot: 0), count: 0)
        return saved.number
    }
}
