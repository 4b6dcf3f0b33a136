import Archive
import Base
import Platform
import Synchronization
import Testing

@Suite struct FolderBucketTests {
    private static let pool = BlockingPool(name: "folder-bucket", threads: 2)

    @Test func aFolderThatGoesAwayDuringWritesIsNotCreatedAgain() async throws {
        let folder = "/tmp/leibrix-folder-bucket-\(Random.integer(UInt64.self))"
        let (root, away) = (folder + "/archive", folder + "/away")
        try Files.createDirectory(root + "/owners")
        defer { try? Files.removeTree(folder) }
        let bucket = FolderBucket(root: root)
        let isDone = Atomic<Bool>(false)

        async let written = Self.pool.run { () throws(LeibrixError) -> [String] in
            var names: [String] = []
            while !isDone.load(ordering: .acquiring) {
                let name = "chunks/\(names.count)/object"
                if (try? bucket.write(name, [1])) != nil { names.append(name) }
            }
            return names
        }
        try await Self.pool.run { () throws(LeibrixError) in
            defer { isDone.store(true, ordering: .releasing) }
            // Each pause lets the writer get to another point of its work.
            for _ in 0..<1_000 {
                Pause.milliseconds(1)
                try Files.move(root, to: away)
                Pause.milliseconds(1)
                // Fails where the writer has made a folder in its place.
                try Files.move(away, to: root)
            }
        }
        for name in try await written { #expect(try bucket.read(name) == [1]) }
        try bucket.write("chunks/last/object", [2])
        #expect(try bucket.read("chunks/last/object") == [2])
    }
}
