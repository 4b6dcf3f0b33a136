package leibrix.jdbc;

import java.io.DataInputStream;
import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** The loader's MessageLink, a socket on standard input: a length of four bytes, least significant first, then JSON. */
final class Link {
    private final DataInputStream input = new DataInputStream(new FileInputStream(FileDescriptor.in));
    private final OutputStream output = new FileOutputStream(FileDescriptor.in);
    /** Holds one at most: the loader waits for an answer before it sends again. */
    private final BlockingQueue<List<String>> requests = new LinkedBlockingQueue<>();

    /** Returns when the loader has closed the link, or has died. */
    void receiveUntilEnd() {
        try {
            while (true) {
                byte[] bytes = new byte[Integer.reverseBytes(input.readInt())];
                input.readFully(bytes);
                requests.add(Json.strings(new String(bytes, StandardCharsets.UTF_8)));
            }
        } catch (IOException ended) {
            requests.clear();
        }
    }

    List<String> next() throws InterruptedException {
        return requests.take();
    }

    /** A loader that is gone is noticed by {@link #receiveUntilEnd}. */
    void send(String json) {
        byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
        ByteBuffer message = ByteBuffer.allocate(4 + bytes.length).order(ByteOrder.LITTLE_ENDIAN);
        try {
            output.write(message.putInt(bytes.length).put(bytes).array());
        } catch (IOException ended) {
            requests.clear();
        }
    }
}
