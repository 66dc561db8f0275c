package io.commitbridge.internal.rules;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Declares what a class calls by reflection, which {@link Linkage} cannot read from its code. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@interface CallsByName {
  /**
   * Each entry is a class followed by its methods, such as {@code ".Row size() get(int)"}. A
   * leading dot stands for {@code org.apache.spark.sql}, and {@code new} for a constructor.
   * Parameters that have defaults may be left out.
   */
  String[] value();
}
