<?xml version="1.0" encoding="UTF-8"?>
<!-- The settings of a new Symfony project. They say nothing about Holdfast. -->
<phpunit cacheResult="false">
  <testsuites>
    <testsuite name="Project"><file>ShopTest.php</file></testsuite>
  </testsuites>
  <php>
    <server name="APP_ENV" value="test" force="true"/>
    <server name="KERNEL_CLASS" value="Kernel"/>
  </php>
</phpunit>
