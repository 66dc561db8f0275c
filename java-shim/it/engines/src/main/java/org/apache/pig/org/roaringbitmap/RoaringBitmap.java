package org.apache.pig.org.roaringbitmap;

/**
 * Pig's jar on Maven Central refers to this relocated class but does not contain it. Pig loads the
 * class to find the jars that it ships with a job. Only Bloom joins call it.
 */
public final class RoaringBitmap {
  private RoaringBitmap() {}
}
