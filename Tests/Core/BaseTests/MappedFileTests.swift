// Files that are cut off under their readers.
import Base
import Glibc
import Platform
import Testing

@Suite struct MappedFileTests {
    private func makeFile(pages: Int) throws -> String {
        let path = "/tmp/leibrix-mapped-\(Random.integer(UInt64.self))"
        try Files.replace(path, with: [UInt8](repeating: 7, count: pages * 4_096))
        return path
    }

    @Test func aPageThatCannotBeReadIsZeroesAndMarked() throws {
        let (cut, whole) = (try makeFile(pages: 4), try makeFile(pages: 4))
        defer { for path in [cut, whole] { try? Files.remove(path) } }
        let (damaged, sound) = (try MappedFile(cut), try MappedFile(whole))
        let before = MappedFile.damageCount
        try File(cut, .write).truncate(to: 4_096)
        func byte(_ file: MappedFile, _ offset: Int) -> UInt8 { unsafe file.start!.load(fromByteOffset: offset, as: UInt8.self) }
        #expect(byte(damaged, 100) == 7)
        #expect(!damaged.isDamaged)
        #expect(byte(damaged, 2 * 4_096) == 0)
        #expect(damaged.isDamaged)
        #expect(MappedFile.damageCount > before)
        #expect(byte(sound, 3 * 4_096) == 7)
        #expect(!sound.isDamaged)
    }

    @Test func aMappingThatTakesTheOldPlaceIsSound() throws {
        for _ in 0..<3 {
            let path = try makeFile(pages: 2)
            defer { try? Files.remove(path) }
            let file = try MappedFile(path)
            #expect(!file.isDamaged)
            try File(path, .write).truncate(to: 0)
            #expect(unsafe file.start!.load(as: UInt8.self) == 0)
            #expect(file.isDamaged)
        }
    }
}
