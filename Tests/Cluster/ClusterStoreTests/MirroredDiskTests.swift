import Base
import Platform
import Testing

@testable import ClusterStore

@Suite struct MirroredDiskTests {
    static func write(_ file: any DiskFile, _ bytes: [UInt8], at offset: Int = 0) throws(LeibrixError) { try unsafe file.write(bytes.span.bytes, at: offset) }

    @Test func whatChangesDuringTheFirstCopyArrivesToo() async throws {
        let (primary, standby) = (try Folder(), try Folder())
        let disk = MirroredDisk(primary.path) { _ in false }
        let path: @Sendable (Int) -> String = { "\(primary.path)/d/\($0)" }
        try disk.createDirectory(primary.path + "/d")
        for number in 0..<4 { try Self.write(disk.openFile(path(number), .create), Random.bytes(200), at: 700_000) }
        let isCopied = Doorbell()
        async let writer: Void = BlockingPool(name: "writer", threads: 1).run { () throws(LeibrixError) in
            var number = 0
            repeat {
                // A file is written under a name that it was not opened by, and after it was deleted.
                let (moved, gone) = (try disk.openFile(path(number), .write), try disk.openFile(path(-1), .createNew))
                try disk.renameFile(path(number), to: path(number + 4))
                try disk.removeFile(path(-1))
                for file in [moved, gone] { try Self.write(file, Random.bytes(100), at: number * 99_991 % 700_000) }
                number += 1
            } while !isCopied.wait(milliseconds: 1)
        }
        do {
            defer { isCopied.ring() }
            try disk.attach { (frame) throws(LeibrixError) in for change in try FileChange.decode(frame) { try change.apply(in: standby.path) } }
        }
        try await writer
        try disk.syncDirectory(primary.path + "/d")
        let names = try disk.files(in: primary.path + "/d")
        #expect(try disk.files(in: standby.path + "/d") == names)
        #expect(try names.filter { try Files.read("\(primary.path)/d/\($0)") != Files.read("\(standby.path)/d/\($0)") }.isEmpty)
    }

    @Test(arguments: [true, false])
    func aSyncWithoutTheStandbyNeedsItsRelease(isReleased: Bool) throws {
        let folder = try Folder()
        let disk = MirroredDisk(folder.path) { _ in isReleased }
        let file = try disk.openFile(folder.path + "/log", .create)
        let isLost = Lock(false)
        try disk.attach { (_) throws(LeibrixError) in if isLost.withLock({ $0 }) { throw LeibrixError(.io, "gone") } }
        isLost.withLock { $0 = true }
        for _ in 0..<2 { #expect(((try? file.dataSync()) != nil) == isReleased) }
    }

    @Test func localSyncsWaitOnlyForAStandbyThatIsFarBehind() throws {
        let (primary, standby) = (try Folder(), try Folder())
        let nanos = Lock<UInt64>(0)
        let disk = MirroredDisk(primary.path) { _ in false }
        let file = try disk.openFile(primary.path + "/log", .create)
        try disk.attach(clock: Clock(monotonicNanos: { nanos.withLock { $0 } }, wallMicros: { 0 })) { (frame) throws(LeibrixError) in
            for change in try FileChange.decode(frame) { try change.apply(in: standby.path) }
        }
        func commit(_ byte: UInt8) throws -> [UInt8] {
            try Self.write(file, [byte], at: Int(byte))
            try file.localDataSync()
            return try Files.read(standby.path + "/log")
        }
        #expect(try commit(0) == [])
        disk.heartbeat()
        #expect(try commit(1) == [0])
        nanos.withLock { $0 = UInt64(MirroredDisk.lagMSMax) * 1_000_000 }
        #expect(try commit(2) == [0, 1, 2])
    }

    @Test func aFrameStaysInsideItsFolder() {
        var frame: [UInt8] = []
        FileChange(.create, "/a/../../b").append(to: &frame)
        for count in 1...frame.count { #expect(throws: LeibrixError.self) { try FileChange.decode(Array(frame[..<count])) } }
    }
}
