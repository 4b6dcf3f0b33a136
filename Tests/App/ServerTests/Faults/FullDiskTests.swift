// Every folder of a server on a disk that fills up: the statement is told, nothing ends, and there is a way on once there is room.
import Foundation
import PostgresClient
import Testing

/// A small file system; needs the right to mount.
private final class SmallDisk {
    let path: String

    init?(_ path: String, megabytes: Int) {
        self.path = path
        try? FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        guard unsafe mount("tmpfs", path, "tmpfs", 0, "size=\(megabytes)m") == 0 else { return nil }
    }

    /// Leaves so many bytes free.
    func fill(leaving megabytes: Int) {
        let free = (try? FileManager.default.attributesOfFileSystem(forPath: path)[.systemFreeSize] as? Int) ?? 0
        let file = unsafe open(path + "/filler", O_CREAT | O_WRONLY, 0o600)
        _ = posix_fallocate(file, 0, max(0, free - megabytes << 20))
        close(file)
    }

    func makeRoom() { _ = unsafe unlink(path + "/filler") }

    deinit { _ = unsafe umount2(path, Int32(MNT_DETACH)) }
}

@Suite struct FullDiskTests {
    /// A first start either works or says what is missing, and so does the next one on what it left.
    @Test(arguments: [1, 4, 12, 17, 24, 33, 40, 48]) func aFirstStartOnASmallDisk(megabytes: Int) throws {
        let folder = TemporaryFolder("small")
        guard let disk = SmallDisk(folder.path + "/disk", megabytes: megabytes) else { return }
        for _ in 0..<2 {
            do {
                let server = try ServerProcess(dataDirectory: disk.path + "/data", arguments: [])
                #expect(try server.connect().query("SELECT 1")[0].text(0, 0) == "1")
                #expect(server.stop() == 0)
            } catch let error as HarnessError { #expect(error.description.contains("LBX-3008"), "\(megabytes) MB: \(error)") }
        }
    }

    @Test func aTenantForWhomThereIsNoRoom() throws {
        let folder = TemporaryFolder("tenant-disk")
        guard let disk = SmallDisk(folder.path + "/disk", megabytes: 256) else { return }
        let server = try ServerProcess(dataDirectory: disk.path + "/data")
        let connection = try server.connect()
        _ = try connection.query("CREATE TABLE kept (id int PRIMARY KEY)")
        _ = try connection.query("INSERT INTO kept VALUES (1)")
        for left in [46, 20, 4, 0] {
            disk.makeRoom()
            disk.fill(leaving: left)
            do throws(ClientError) {
                _ = try connection.query("CREATE TENANT t\(left)")
            } catch { #expect(error.server?.message.contains("No space") == true || error.server?.sqlState == "53100", "\(left) MB: \(error)") }
            #expect(try connection.query("SELECT count(*) FROM kept")[0].text(0, 0) == "1")
        }
        server.kill()
        disk.makeRoom()
        try server.start()
        let again = try server.connect()
        #expect(try again.query("SELECT count(*) FROM kept")[0].text(0, 0) == "1")
        _ = try again.query("CREATE TENANT later")
        _ = try again.query("INSERT INTO kept VALUES (2)")
        #expect(server.stop() == 0)
    }
}
