// All rows of views and buffers in one file, as every release reads them.
//
//   u32 count, then each: u8 kind · u64 object · u64 position · u32 bytes · bytes; then u32 CRC-32C of all before
//   kinds: 1 view, 3 buffer, 2 buffer as version 1 wrote it
internal import Base
internal import Columnar
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

enum WholeRows {
    static func encode(_ parts: [(object: Int64, part: RowCheckpoints.Part)]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.append(integer: UInt32(parts.count))
        // A part is written in place, since a view may have hundreds of megabytes.
        for (object, part) in parts {
            if case .view = part { bytes.append(1) } else { bytes.append(3) }
            bytes.append(integer: UInt64(bitPattern: object))
            let head = bytes.count
            bytes += repeatElement(0, count: 12)
            let position = append(part, to: &bytes)
            bytes.store(integer: UInt64(bitPattern: position), at: head)
            bytes.store(integer: UInt32(bytes.count - head - 12), at: head + 8)
        }
        bytes.append(integer: LogChecksum.crc32c(bytes, from: 0))
        return bytes
    }

    /// Returns the part's position.
    private static func append(_ part: RowCheckpoints.Part, to bytes: inout [UInt8]) -> Int64 {
        switch part {
        case .view(let view): return view.save(to: &bytes)
        case .buffer(let buffer, let start):
            let saved = buffer.saved(from: start)
            bytes.append(integer: UInt64(bitPattern: saved.lostThrough))
            bytes.append(integer: UInt32(saved.rows.count))
            for (page, rows) in saved.rows { BatchCoding.append(page.batch(rows, added: true), to: &bytes) }
            return saved.durable
        }
    }

    /// The checksum has been verified, so what cannot be decoded is of other columns, and fails one object.
    static func load(_ bytes: [UInt8], _ host: StreamHost) throws(LeibrixError) -> RowCheckpoints.Loaded {
        let (objects, views, buffers) = host.state.withLock { ($0.objects, $0.views, $0.buffers) }
        let names = Dictionary(uniqueKeysWithValues: objects.values.map { ($0.number, $0.name) })
        var offset = 0
        var loaded = RowCheckpoints.Loaded()
        var loads: [(String, StreamView, Int64, Int)] = []
        for _ in 0..<Int(try bytes.integer(UInt32.self, at: &offset)) {
            guard offset < bytes.count else { throw .damagedRows }
            let kind = bytes[offset]
            offset += 1
            let number = Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset))
            let position = Int64(bitPattern: try bytes.integer(UInt64.self, at: &offset))
            let count = Int(try bytes.integer(UInt32.self, at: &offset))
            guard offset + count <= bytes.count else { throw .damagedRows }
            let start = offset
            offset += count
            guard let name = names[number] else { continue }
            loaded.through = max(loaded.through, position)
            let stream = objects[name].flatMap { $0.kind == .sink ? $0.hiddenStream : nil } ?? name
            if kind == 1 {
                if let view = views[name] { loads.append((name, view, position, start)) }
            } else if let buffer = buffers[stream] {
                let (part, types) = (Array(bytes[start..<offset]), buffer.columns.map(\.type.carried))
                do throws(LeibrixError) {
                    if kind == 3 {
                        try buffer.loadRows(part, types: types)
                    } else {
                        try buffer.loadEntries(part, types: types)
                    }
                    loaded.skips[stream] = position
                } catch { loaded.failures.append((name, error)) }
            }
        }
        for (name, view, position, start) in loads {
            do throws(LeibrixError) { try view.load(position: position, bytes, from: start) } catch {
                loaded.failures.append((name, error))
            }
        }
        return loaded
    }
}
