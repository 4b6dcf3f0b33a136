package leibrix.jdbc;

import java.io.BufferedOutputStream;
import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;

/** Hands rows to the loader as lines of JSON. Two files take turns: one is written while the loader reads the other. */
final class RowFiles {
    private static final int FILE_BYTES = 8 << 20;
    private static final int ROW_BYTES_MAX = 64 << 20;
    /** A slow source's rows are handed over this often, so that its load does not count as stalled. */
    private static final long FILE_NANOS = 5_000_000_000L;

    private final Link link;
    private final StringBuilder line = new StringBuilder();
    private OutputStream output;
    private int turn;
    private int bytes;
    private int longest;
    private long openedNanos;
    private boolean isLoaderReading;

    RowFiles(Link link) {
        this.link = link;
    }

    /** Writes the row that the cells' result set is at. */
    void write(Cell[] cells) throws SQLException, IOException, InterruptedException, Failure {
        line.setLength(0);
        line.append('{');
        for (Cell cell : cells) cell.appendTo(line);
        byte[] row = line.append("}\n").toString().getBytes(StandardCharsets.UTF_8);
        if (row.length > ROW_BYTES_MAX) throw new Failure("value", "a row has over " + (ROW_BYTES_MAX >> 20) + " MB");
        if (output == null) {
            output = new BufferedOutputStream(new FileOutputStream(file(turn)), 1 << 16);
            openedNanos = System.nanoTime();
        }
        output.write(row);
        bytes += row.length;
        longest = Math.max(longest, row.length);
        if (bytes >= FILE_BYTES || System.nanoTime() - openedNanos > FILE_NANOS) handOver();
    }

    /** Returns when the loader has read all rows. */
    void finish() throws IOException, InterruptedException {
        if (output != null) handOver();
        awaitLoader();
    }

    void delete() {
        file(0).delete();
        file(1).delete();
    }

    private void handOver() throws IOException, InterruptedException {
        output.close();
        output = null;
        awaitLoader();
        link.send(Json.object("file", file(turn).getPath(), "bytes", bytes, "longest", longest));
        isLoaderReading = true;
        turn = 1 - turn;
        bytes = 0;
        longest = 0;
    }

    private void awaitLoader() throws InterruptedException {
        if (isLoaderReading) link.next();
        isLoaderReading = false;
    }

    private static File file(int turn) {
        String name = "rows-" + ProcessHandle.current().pid() + "-" + turn + ".json";
        return new File(System.getProperty("java.io.tmpdir"), name);
    }
}
