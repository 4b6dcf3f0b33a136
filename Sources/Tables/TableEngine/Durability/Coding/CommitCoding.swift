// A commit as a log record's payload: operations, one after the other.
//
//   1  catalog     u32 length, a difference of catalogs as JSON · u32 the next object's id
//   2  new rows    u32 table                                    the table begins empty: made, truncated or rewritten
//   3  sequence    u32 id · i64 last · u8 1 handed out · u8 1 set by setval, not drawn
//   4  ended       u32 table · u32 count · u64 row ids
//   5  inserted    u32 table · u64 first row id · u32 count · u32 bytes · columns (ColumnCoding)
//   6  old rows    as inserted, row id 0                         what ended, where somebody follows the table's changes
//   7  moved       -                                             first of all: rows get new places and stay as they are
//   8  emptied     u32 table                                     of earlier versions: it has the columns that it had
//   9  sink        text name · u8 1 with an epoch · u64 epoch
//  10  followed    u32 table · u8 1 it holds the same rows       a table with new rows that somebody follows has the columns that it had, and may
//                                                                have more behind them. Unless the rows are the same, the old ones are there, too
//  11  files       u32 count · text names                        first of all: the files that `loaded` names, for backups
//  12  loaded      u32 table · u32 group · u32 rows · text file · u8 1 with a bitmap: (rows + 7) / 8 bytes, 1 = live
//                                                                a whole row group is inserted from a segment file
//  13  reshaped    u32 table · u8 1 same rows · two layouts      as `followed`, for a table that has lost or retyped columns (MirrorLayout)
//
// Row ids are those of the process that wrote the log; a row has another one after recovery where it lies elsewhere then. Rows that
// the transaction made and ended itself, and those of stores that it replaced, are not there. What is ended comes before what is
// inserted, so that keys are free when they are taken again.
internal import Base
internal import Catalog
internal import Columnar
internal import Platform
internal import Synchronization
internal import WriteAheadLog

enum CommitOperation {
    static let catalog: UInt8 = 1
    static let newRows: UInt8 = 2
    static let sequence: UInt8 = 3
    static let ended: UInt8 = 4
    static let inserted: UInt8 = 5
    static let oldRows: UInt8 = 6
    static let moved: UInt8 = 7
    static let emptied: UInt8 = 8
    static let sink: UInt8 = 9
    static let followed: UInt8 = 10
    static let files: UInt8 = 11
    static let loaded: UInt8 = 12
    static let reshaped: UInt8 = 13
}

extension TableTransaction {
    /// What the transaction did, before its stamps become a commit's; with whole old rows of the tables in `watched`. O(what it wrote).
    func encodeCommit(_ watched: Set<TableID> = []) throws(LeibrixError) -> [UInt8] {
        var out: [UInt8] = onlyMoves ? [CommitOperation.moved] : []
        var loaded = LoadedGroups(self, watched: watched)
        let rowBytes = load == nil ? writtenBytes : min(loggedBytes(besides: loaded), LogLimits.recordBytesMax)
        // The record, and the log's copy of it.
        if rowBytes > TableEngineLimits.uncheckedBytesMax { try engine.requireFreeMemory(2 * rowBytes) }
        out.reserveLarge(extra: load == nil ? expectedRecordBytes : rowBytes)
        loaded.encodeFiles(into: &out)
        let renewed = encodeDefinitions(watched, into: &out)
        for (id, position, isSet) in sequencePositions.map({ ($0.id, $0.state, $0.isSet) }) {
            out.append(CommitOperation.sequence)
            out.add(id.rawValue)
            out.add(position.last)
            out.append(position.isCalled ? 1 : 0)
            out.append(isSet ? 1 : 0)
        }
        for edit in sinkEdits {
            out.append(CommitOperation.sink)
            out.add(text: edit.name)
            out.append(edit.epoch == nil ? 0 : 1)
            out.add(edit.epoch ?? 0)
        }
        let stores = current.stores
        let isKept = touched.map { stores[$0.id] === $0 }
        encodeEnded(isKept, into: &out)
        if !watched.isEmpty, !onlyMoves {
            for (place, store) in touched.enumerated() where isKept[place] && watched.contains(store.id) {
                try encodeOldRows(UInt32(place), store, into: &out)
            }
        }
        for (old, new) in renewed where !holdsSameRows(new) { try encodeAllRows(old, into: &out) }
        try encodeInserted(isKept, &loaded, into: &out)
        return out
    }

    /// About what the rows of a load take that are in no file.
    private func loggedBytes(besides loaded: LoadedGroups) -> Int {
        let widths = touched.map { store in store.locked { $0.rowBytes.known } }
        return writes.reduce(0) { sum, entry in
            let isLogged = entry.kind == .insert && !loaded.contains(entry.row, of: touched[Int(entry.store)])
            return sum + (isLogged ? Int(entry.count) * widths[Int(entry.store)] : 8)
        }
    }

    /// A generous guess: capacity that stays unused is never touched, and growing would copy a bulk load many times.
    private var expectedRecordBytes: Int {
        guard writes.contains(where: { $0.count >= TableEngineLimits.rowsPerStep / 2 }) else {
            return writtenBytes > TableEngineLimits.uncheckedBytesMax
                ? min(writtenBytes, LogLimits.recordBytesMax) : 2_048
        }
        let widths = touched.map { store in store.locked { $0.rowBytes.known } }
        return min(writes.reduce(0) { $0 + Int($1.count) * widths[Int($1.store)] }, LogLimits.recordBytesMax)
    }

    /// Returns the followed tables whose rows were written anew, and whose readers go on: how they were, and how they are.
    private func encodeDefinitions(_ watched: Set<TableID>, into out: inout [UInt8]) -> [(old: TableStore, new: TableStore)] {
        guard let own = ownVersion else { return [] }
        out.append(CommitOperation.catalog)
        out.add(text: version.catalog.difference(to: own.catalog).text())
        out.add(engine.nextID.load(ordering: .relaxed))
        let stores = own.stores.sorted { $0.key < $1.key }.map(\.value)
        for store in stores where version.stores[store.id] !== store {
            out.append(CommitOperation.newRows)
            out.add(store.id.rawValue)
        }
        // Behind all of those: replay defines everything at the first operation of another kind.
        var renewed: [(TableStore, TableStore)] = []
        for store in stores where watched.contains(store.id) {
            guard let old = version.stores[store.id], old !== store else { continue }
            let (before, after) = (version.catalog.table(store.id), own.catalog.table(store.id))
            if let reshape = MirrorReshape(from: before, to: after, holdsSameRows: holdsSameRows(store)) {
                reshape.encode(into: &out)
            } else {
                guard store.types.starts(with: old.types) else { continue }
                out.append(CommitOperation.followed)
                out.add(store.id.rawValue)
                out.append(holdsSameRows(store) ? 1 : 0)
            }
            store.isFollowedOn.store(true, ordering: .releasing)
            renewed.append((old, store))
        }
        return renewed
    }

    private func encodeEnded(_ isKept: [Bool], into out: inout [UInt8]) {
        var open: (store: UInt32, countAt: Int, count: UInt32)?
        for entry in writes where entry.kind == .delete && isKept[Int(entry.store)] {
            guard let reader = unsafe touched[Int(entry.store)].reader(entry.row),
                !view.isOwn(unsafe reader.pointee.inserted[entry.row.slot].load(ordering: .relaxed))
            else { continue }
            if open?.store != entry.store {
                if let open { out.set(open.count, at: open.countAt) }
                out.append(CommitOperation.ended)
                out.add(touched[Int(entry.store)].id.rawValue)
                open = (entry.store, out.count, 0)
                out.add(UInt32(0))
            }
            out.add(entry.row.rawValue)
            open!.count += 1
        }
        if let open { out.set(open.count, at: open.countAt) }
    }

    private func encodeOldRows(_ place: UInt32, _ store: TableStore, into out: inout [UInt8]) throws(LeibrixError) {
        var gathered = try GatheredRows(store.types)
        for entry in writes where entry.kind == .delete && entry.store == place {
            guard let reader = unsafe store.reader(entry.row),
                !view.isOwn(unsafe reader.pointee.inserted[entry.row.slot].load(ordering: .relaxed))
            else { continue }
            let cells = unsafe reader.pointee.columns
            if try unsafe gathered.append(cells, entry.row.slot) { continue }
            encode(gathered, store, into: &out)
            gathered = try GatheredRows(store.types)
            guard try unsafe gathered.append(cells, entry.row.slot) else { throw GatheredRows.tooLarge }
        }
        encode(gathered, store, into: &out)
    }

    /// The rows of a store that another one takes the place of, as everybody sees them.
    private func encodeAllRows(_ store: TableStore, into out: inout [UInt8]) throws(LeibrixError) {
        let view = ReadView(snapshot: engine.snapshot, own: 0, command: 0)
        var gathered = try GatheredRows(store.types)
        for group in store.locked({ $0.groups }) {
            // The record doubles when it grows, and the log makes a copy.
            if out.count > TableEngineLimits.uncheckedBytesMax { try engine.requireFreeMemory(2 * out.count) }
            for slot in 0..<group.publishedRows where unsafe group.access.pointee.isVisible(slot, view) {
                let cells = unsafe group.access.pointee.columns
                if try unsafe gathered.append(cells, slot) { continue }
                encode(gathered, store, into: &out)
                gathered = try GatheredRows(store.types)
                guard try unsafe gathered.append(cells, slot) else { throw GatheredRows.tooLarge }
            }
        }
        encode(gathered, store, into: &out)
    }

    private func encode(_ gathered: GatheredRows, _ store: TableStore, into out: inout [UInt8]) {
        guard gathered.count > 0 else { return }
        encodeHead(CommitOperation.oldRows, store, RowID(rawValue: 0), gathered.count, into: &out) { gathered.encode(into: &$0) }
    }

    /// Operation, table, row id, count, then as many bytes as `columns` appends.
    private func encodeHead(
        _ operation: UInt8, _ store: TableStore, _ first: RowID, _ count: Int, into out: inout [UInt8], _ columns: (inout [UInt8]) -> Void
    ) {
        out.append(operation)
        out.add(store.id.rawValue)
        out.add(first.rawValue)
        out.add(UInt32(count))
        let lengthAt = out.count
        out.add(UInt32(0))
        columns(&out)
        out.set(UInt32(out.count - lengthAt - 4), at: lengthAt)
    }

    private func encodeInserted(_ isKept: [Bool], _ loaded: inout LoadedGroups, into out: inout [UInt8])
        throws(LeibrixError)
    {
        var run: (store: UInt32, first: RowID, count: Int)?
        for entry in writes where entry.kind == .insert && isKept[Int(entry.store)] {
            if loaded.contains(entry.row, of: touched[Int(entry.store)]) {
                guard let group = loaded.take(entry.row, of: touched[Int(entry.store)]) else { continue }
                encode(run, into: &out)
                run = nil
                group.encode(into: &out)
                continue
            }
            guard out.count <= LogLimits.recordBytesMax else { throw tooLarge(touched[Int(entry.store)]) }
            guard let reader = unsafe touched[Int(entry.store)].reader(entry.row) else { continue }
            for slot in entry.row.slot..<entry.row.slot + Int(entry.count) {
                if view.isOwn(unsafe reader.pointee.deleted[slot].load(ordering: .relaxed)) { continue }
                if let open = run, open.store == entry.store, open.first.group == entry.row.group, open.first.slot + open.count == slot,
                    open.count < TableEngineLimits.rowsPerStep {
                    run!.count += 1
                } else {
                    encode(run, into: &out)
                    run = (entry.store, RowID(group: entry.row.group, slot: slot), 1)
                }
            }
        }
        encode(run, into: &out)
    }

    private func tooLarge(_ store: TableStore) -> LeibrixError {
        let name = catalog.table(store.id)?.name ?? ""
        return LeibrixError(
            .limitExceeded, "the transaction has more than \(LogLimits.recordBytesMax) bytes of rows for the log",
            detail: engine.hasChangeReaders(store.id) ? "Streams read the changes of \"\(name)\" from the log." : nil,
            hint: "Commit in smaller parts, or load a table before streams and materialized views read it.")
    }

    private func encode(_ run: (store: UInt32, first: RowID, count: Int)?, into out: inout [UInt8]) {
        guard let run, let reader = unsafe touched[Int(run.store)].reader(run.first) else { return }
        let store = touched[Int(run.store)]
        encodeHead(CommitOperation.inserted, store, run.first, run.count, into: &out) { out in
            let cells = unsafe reader.pointee.columns
            for (place, type) in store.types.enumerated() {
                unsafe cells[place].encode(run.first.slot..<run.first.slot + run.count, type, into: &out)
            }
        }
    }
}
