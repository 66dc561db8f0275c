package io.commitbridge.internal.upload;

import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.BlockLocation;
import org.apache.hadoop.fs.BlockStoragePolicySpi;
import org.apache.hadoop.fs.ContentSummary;
import org.apache.hadoop.fs.FileChecksum;
import org.apache.hadoop.fs.FileStatus;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.FilterFileSystem;
import org.apache.hadoop.fs.FsServerDefaults;
import org.apache.hadoop.fs.FsStatus;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.fs.QuotaUsage;
import org.apache.hadoop.fs.RemoteIterator;
import org.apache.hadoop.fs.StorageType;
import org.apache.hadoop.fs.XAttrSetFlag;
import org.apache.hadoop.fs.permission.AclEntry;
import org.apache.hadoop.fs.permission.AclStatus;
import org.apache.hadoop.fs.permission.FsAction;
import org.apache.hadoop.fs.permission.FsPermission;

/** The attribute, quota and snapshot operations of {@link RoutingFileSystem}. */
abstract class AttributeRoutingFileSystem extends FilterFileSystem {
  /** Returns the FileSystem that handles a path. */
  abstract FileSystem of(Path path);

  /** Returns the path as that FileSystem spells it. */
  abstract Path at(Path path);

  @Override
  public void access(Path path, FsAction mode) throws IOException {
    of(path).access(at(path), mode);
  }

  @Override
  public void setPermission(Path path, FsPermission permission) throws IOException {
    of(path).setPermission(at(path), permission);
  }

  @Override
  public void setOwner(Path path, String user, String group) throws IOException {
    of(path).setOwner(at(path), user, group);
  }

  @Override
  public void setTimes(Path path, long modified, long accessed) throws IOException {
    of(path).setTimes(at(path), modified, accessed);
  }

  @Override
  public boolean setReplication(Path path, short replication) throws IOException {
    return of(path).setReplication(at(path), replication);
  }

  @Override
  public short getDefaultReplication(Path path) {
    return of(path).getDefaultReplication(at(path));
  }

  @Override
  public long getDefaultBlockSize(Path path) {
    return of(path).getDefaultBlockSize(at(path));
  }

  @Override
  public FsServerDefaults getServerDefaults(Path path) throws IOException {
    return of(path).getServerDefaults(at(path));
  }

  @Override
  public FileChecksum getFileChecksum(Path path) throws IOException {
    return of(path).getFileChecksum(at(path));
  }

  @Override
  public FileChecksum getFileChecksum(Path path, long length) throws IOException {
    return of(path).getFileChecksum(at(path), length);
  }

  @Override
  public FsStatus getStatus(Path path) throws IOException {
    return of(path).getStatus(at(path));
  }

  @Override
  public long getUsed(Path path) throws IOException {
    return of(path).getUsed(at(path));
  }

  @Override
  public ContentSummary getContentSummary(Path path) throws IOException {
    return of(path).getContentSummary(at(path));
  }

  @Override
  public QuotaUsage getQuotaUsage(Path path) throws IOException {
    return of(path).getQuotaUsage(at(path));
  }

  @Override
  public void setQuota(Path path, long names, long bytes) throws IOException {
    of(path).setQuota(at(path), names, bytes);
  }

  @Override
  public void setQuotaByStorageType(Path path, StorageType type, long bytes) throws IOException {
    of(path).setQuotaByStorageType(at(path), type, bytes);
  }

  @Override
  public Path createSnapshot(Path path, String name) throws IOException {
    return of(path).createSnapshot(at(path), name);
  }

  @Override
  public void renameSnapshot(Path path, String from, String to) throws IOException {
    of(path).renameSnapshot(at(path), from, to);
  }

  @Override
  public void deleteSnapshot(Path path, String name) throws IOException {
    of(path).deleteSnapshot(at(path), name);
  }

  @Override
  public void modifyAclEntries(Path path, List<AclEntry> entries) throws IOException {
    of(path).modifyAclEntries(at(path), entries);
  }

  @Override
  public void removeAclEntries(Path path, List<AclEntry> entries) throws IOException {
    of(path).removeAclEntries(at(path), entries);
  }

  @Override
  public void removeDefaultAcl(Path path) throws IOException {
    of(path).removeDefaultAcl(at(path));
  }

  @Override
  public void removeAcl(Path path) throws IOException {
    of(path).removeAcl(at(path));
  }

  @Override
  public void setAcl(Path path, List<AclEntry> entries) throws IOException {
    of(path).setAcl(at(path), entries);
  }

  @Override
  public AclStatus getAclStatus(Path path) throws IOException {
    return of(path).getAclStatus(at(path));
  }

  @Override
  public void setXAttr(Path path, String name, byte[] value) throws IOException {
    of(path).setXAttr(at(path), name, value);
  }

  @Override
  public void setXAttr(Path path, String name, byte[] value, EnumSet<XAttrSetFlag> flags)
      throws IOException {
    of(path).setXAttr(at(path), name, value, flags);
  }

  @Override
  public byte[] getXAttr(Path path, String name) throws IOException {
    return of(path).getXAttr(at(path), name);
  }

  @Override
  public Map<String, byte[]> getXAttrs(Path path) throws IOException {
    return of(path).getXAttrs(at(path));
  }

  @Override
  public Map<String, byte[]> getXAttrs(Path path, List<String> names) throws IOException {
    return of(path).getXAttrs(at(path), names);
  }

  @Override
  public List<String> listXAttrs(Path path) throws IOException {
    return of(path).listXAttrs(at(path));
  }

  @Override
  public void removeXAttr(Path path, String name) throws IOException {
    of(path).removeXAttr(at(path), name);
  }

  @Override
  public void satisfyStoragePolicy(Path path) throws IOException {
    of(path).satisfyStoragePolicy(at(path));
  }

  @Override
  public void setStoragePolicy(Path path, String policy) throws IOException {
    of(path).setStoragePolicy(at(path), policy);
  }

  @Override
  public void unsetStoragePolicy(Path path) throws IOException {
    of(path).unsetStoragePolicy(at(path));
  }

  @Override
  public BlockStoragePolicySpi getStoragePolicy(Path path) throws IOException {
    return of(path).getStoragePolicy(at(path));
  }

  @Override
  public Path getTrashRoot(Path path) {
    return of(path).getTrashRoot(at(path));
  }

  @Override
  public boolean hasPathCapability(Path path, String capability) throws IOException {
    return of(path).hasPathCapability(at(path), capability);
  }

  @Override
  public RemoteIterator<Path> listCorruptFileBlocks(Path path) throws IOException {
    return of(path).listCorruptFileBlocks(at(path));
  }

  @Override
  public BlockLocation[] getFileBlockLocations(Path path, long start, long length)
      throws IOException {
    return of(path).getFileBlockLocations(at(path), start, length);
  }

  @Override
  public BlockLocation[] getFileBlockLocations(FileStatus file, long start, long length)
      throws IOException {
    return (file == null ? fs : of(file.getPath())).getFileBlockLocations(file, start, length);
  }
}
