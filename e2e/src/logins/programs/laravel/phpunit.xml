<?xml version="1.0" encoding="UTF-8"?>
<!-- The settings of a new Laravel project. They say nothing about Holdfast. -->
<phpunit cacheResult="false">
  <testsuites>
    <testsuite name="Feature"><directory>tests</directory></testsuite>
  </testsuites>
  <php>
    <env name="APP_ENV" value="testing"/>
    <env name="CACHE_STORE" value="array"/>
    <env name="DB_DATABASE" value=":memory:"/>
    <env name="SESSION_DRIVER" value="array"/>
  </php>
</phpunit>
