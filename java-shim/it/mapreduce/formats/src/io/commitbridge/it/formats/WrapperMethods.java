package io.commitbridge.it.formats;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.commitbridge.internal.settings.Settings;
import io.commitbridge.internal.upload.DestinationFileSystem;
import io.commitbridge.internal.upload.WorkPath;
import java.io.File;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.Path;
import org.mockito.Mockito;

/**
 * Calls every public method of this Hadoop's FileSystem on a wrapper around a mock, and reports
 * what reaches the mock. See {@link Comparison} for the arguments.
 */
public final class WrapperMethods {
  private static final List<String> REACHED = new ArrayList<>();
  private static final List<String> ARGUMENTS = new ArrayList<>();

  private WrapperMethods() {}

  /** Writes the report. */
  public static void main(String[] args) throws Exception {
    Configuration conf = new Configuration();
    DestinationFileSystem.install("s3a", conf);
    Path real = new Path(args[0], "file");
    Path work = new Path(new WorkPath(List.of("job"), 0, "attempt_1_0001_m_000000_0", args[0])
        .path(new Settings(conf)), "file");
    Path bare = Path.getPathWithoutSchemeAndAuthority(work);
    Map<String, Object> report = new TreeMap<>();
    for (Method method : FileSystem.class.getMethods()) {
      if (Modifier.isStatic(method.getModifiers()) || method.getDeclaringClass() == Object.class
          || method.getName().equals("initialize")) {
        continue;
      }
      ARGUMENTS.clear();
      for (Path spelling : List.of(work, bare, new Path(real, bare))) {
        call(method, wrapper(real, conf), spelling);
      }
      boolean leaks = ARGUMENTS.stream().anyMatch(text -> text.contains(bare.toString()));
      REACHED.clear();
      call(method, wrapper(real, conf), real);
      report.put(method.toString(),
          Map.of("name", method.getName(), "reached", List.copyOf(REACHED), "leaks", leaks));
    }
    new ObjectMapper().writeValue(new File(args[1]), report);
    // The calls have left streams open and files to delete on exit.
    Runtime.getRuntime().halt(0);
  }

  private static FileSystem wrapper(Path real, Configuration conf) throws Exception {
    FileSystem wrapper = real.getFileSystem(conf);
    Field wrapped = FilterFileSystem.class.getDeclaredField("fs");
    wrapped.setAccessible(true);
    wrapped.set(wrapper, Mockito.mock(FileSystem.class, call -> {
      REACHED.add(call.getMethod().getName());
      ARGUMENTS.add(Arrays.deepToString(call.getArguments()));
      return call.getMethod().getName().equals("getConf")
          ? conf : Mockito.RETURNS_DEFAULTS.answer(call);
    }));
    return wrapper;
  }

  private static void call(Method method, FileSystem wrapper, Path path) throws Exception {
    Map<Class<?>, Object> samples = Map.of(Path.class, path, Path[].class, new Path[] {path},
        FileStatus.class, new FileStatus(1, false, 1, 1, 0, path), String.class, "name",
        EnumSet.class, EnumSet.of(CreateFlag.CREATE));
    Object[] arguments = Arrays.stream(method.getParameterTypes())
        .map(type -> samples.getOrDefault(type, Array.get(Array.newInstance(type, 1), 0)))
        .toArray();
    try {
      method.invoke(wrapper, arguments);
    } catch (InvocationTargetException e) {
      // The mock returns null, and a work path refuses many operations. Only the route matters.
    }
  }
}
