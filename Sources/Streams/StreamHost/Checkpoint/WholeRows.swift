// Reads the checkpoints of earlier releases that have all rows of views and buffers in one file.
//
//   u32 count, then each: u8 kind · u64 object · u64 position · u32 bytes · bytes; then u32 CRC-32C of all before
//   kinds: 1 view, 3 buffer, 2 buffer as version 1 wrote it
internal import Base
internal import Columnar
internal import Platform
internal import StreamEngine
internal import WriteAheadLog

enum WholeRows {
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
