import Base
import CheckpointSegments
import Foundation
import Platform
import Testing
import Waiting

@Suite struct SegmentTests {
    /// Records as a table of groups has them: a key, and states that are mostly equal.
    private static func record(_ key: UInt64, _ count: UInt8) -> [UInt8] {
        [UInt8](repeating: 0, count: 8) + (0..<8).map { UInt8(truncatingIfNeeded: key >> ($0 * 8)) } + [count]
            + [UInt8](repeating: 0, count: 7)
    }

    private static func applied(_ patch: [UInt8], to old: [UInt8]) -> [UInt8]? {
        var (bytes, spare) = (old, [UInt8]())
        return BytePatch.apply(patch, to: &bytes, spare: &spare, bytesMax: 1 << 20) ? bytes : nil
    }

    @Test(arguments: UInt64(0)..<sized(6, soak: 100)) func patchesOfRecordsAreSmall(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed)
        var records = (0..<4_000).map { Self.record($0, 1) }
        let old = Array(records.joined())
        for _ in 0..<40 {
            let place = Int.random(in: records.indices, using: &generator)
            switch seed % 3 {
            case 0: records[place][16] += 1
            case 1: records.remove(at: place)
            default: records.insert(Self.record(generator.next(), 1), at: place)
            }
        }
        let new = Array(records.joined())
        let patch = try #require(BytePatch.make(from: old, to: new, bytesMax: new.count / 50), "seed \(seed)")
        #expect(Self.applied(patch, to: old) == new)
    }

    /// A damaged patch gives false or other bytes, never a crash.
    @Test func anyEditIsRestored() throws {
        var generator = SeededGenerator(seed: 1)
        for round in 0..<300 {
            let alphabet = UInt8(truncatingIfNeeded: [0, 1, 255][round % 3])
            let bytes = { (count: Int) in (0..<count).map { _ in UInt8.random(in: 0...alphabet, using: &generator) } }
            let old = bytes(round * 2)
            var new = old
            for edit in 0..<round % 5 {
                let start = Int.random(in: 0...new.count, using: &generator)
                let end = Int.random(in: start...min(start + 70, new.count), using: &generator)
                new.replaceSubrange(start..<end, with: edit % 2 == 0 ? bytes(round % 40) : Array(old.suffix(90)))
            }
            var patch = try #require(BytePatch.make(from: old, to: new, bytesMax: 1 << 20))
            #expect(Self.applied(patch, to: old) == new, "round \(round)")
            #expect(Self.applied(Array(patch.dropLast()), to: old) == nil)
            patch[Int.random(in: patch.indices, using: &generator)] ^= UInt8.random(in: 1...255, using: &generator)
            _ = Self.applied(patch, to: old)
        }
    }

    /// Stored checkpoints hold this encoding.
    @Test func theFormatIsFixed() {
        let patch: [UInt8] = [7, 0, 1, 120, 3, 4, 0, 3, 7]
        #expect(Self.applied(patch, to: Array("abcdef".utf8)) == Array("xdefabc".utf8))
    }

    @Test func chainsAreBoundedAndDamageIsRepaired() throws {
        let folder = FileManager.default.temporaryDirectory.path + "/lbx-segments-\(UUID().uuidString)"
        try Files.createDirectory(folder)
        defer { try? Files.removeTree(folder) }
        let path: SegmentPath = { checkpoint, _ in "\(folder)/\(checkpoint)" }
        var bytes = Array((0..<200).map { Self.record($0, 1) }.joined())
        var index: SegmentIndex?
        var whole: [Int] = []
        for number in 1...40 {
            bytes[number * 24 + 16] += 1
            if number == 38 {
                try Files.replace("\(folder)/36", with: [0])
                var reader = SegmentReader(path)
                #expect(throws: LeibrixError.self) { try reader.readParts(index ?? SegmentIndex()) }
            }
            var writer = SegmentWriter(
                checkpoint: number, previous: index, disk: LinuxDisk(), path: path)
            try writer.add("part", "key", bytes)
            let stored = try #require(SegmentIndex(manifest: .object(try writer.finish().members)))
            var reader = SegmentReader(path)
            #expect(try reader.readParts(stored) == ["part": bytes])
            if !stored.hasPatches { whole.append(number) }
            index = stored
        }
        #expect(whole == [1, 34, 38])
    }
}
