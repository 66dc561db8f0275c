package io.commitbridge.internal.spark.internals;

import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;

/** The classes and members that a class file refers to. See section 4.4 of the JVM standard. */
final class ConstantPool {
  private static final int UTF8 = 1;
  private static final int LONG = 5;
  private static final int DOUBLE = 6;
  private static final int CLASS = 7;
  private static final int STRING = 8;
  private static final int FIELD = 9;
  private static final int METHOD = 10;
  private static final int INTERFACE_METHOD = 11;
  private static final int METHOD_HANDLE = 15;
  private static final int METHOD_TYPE = 16;

  /** A field, a method or a constructor. */
  static final class Member {
    final String owner;
    final String name;
    final String descriptor;
    final boolean isOfInterface;

    private Member(String owner, String name, String descriptor, boolean isOfInterface) {
      this.owner = owner;
      this.name = name;
      this.descriptor = descriptor;
      this.isOfInterface = isOfInterface;
    }
  }

  final List<String> classes = new ArrayList<>();
  final List<Member> members = new ArrayList<>();

  ConstantPool(Class<?> type) throws IOException {
    String file = "/" + type.getName().replace('.', '/') + ".class";
    try (InputStream in = type.getResourceAsStream(file)) {
      if (in == null) {
        throw new FileNotFoundException(file);
      }
      read(new DataInputStream(new BufferedInputStream(in)));
    }
  }

  private void read(DataInputStream in) throws IOException {
    in.readLong(); // The magic number and the version.
    int count = in.readUnsignedShort();
    int[] tags = new int[count];
    int[] first = new int[count];
    int[] second = new int[count];
    String[] texts = new String[count];
    for (int i = 1; i < count; i++) {
      tags[i] = in.readUnsignedByte();
      if (tags[i] == UTF8) {
        texts[i] = in.readUTF();
      } else if (tags[i] == LONG || tags[i] == DOUBLE) {
        in.readLong();
        i++; // These take two entries.
      } else if (tags[i] == CLASS || tags[i] == STRING || tags[i] == METHOD_TYPE) {
        first[i] = in.readUnsignedShort();
      } else {
        first[i] = tags[i] == METHOD_HANDLE ? in.readUnsignedByte() : in.readUnsignedShort();
        second[i] = in.readUnsignedShort();
      }
    }
    for (int i = 1; i < count; i++) {
      if (tags[i] == CLASS) {
        classes.add(texts[first[i]].replace('/', '.'));
      } else if (tags[i] == FIELD || tags[i] == METHOD || tags[i] == INTERFACE_METHOD) {
        int owner = first[i];
        int nameAndType = second[i];
        members.add(new Member(texts[first[owner]].replace('/', '.'), texts[first[nameAndType]],
            texts[second[nameAndType]], tags[i] == INTERFACE_METHOD));
      }
    }
  }
}
