# Stands in for Apartment 3 on SQLite, which Debian lacks. It switches the connection of ActiveRecord::Base to a tenant's file.
module Apartment
  class << self
    attr_accessor :tenant_names, :excluded_models

    def connection_class = ActiveRecord::Base
    def use_schemas = true
  end

  module Tenant
    class << self
      def default_tenant = nil
      def current = File.basename(ActiveRecord::Base.connection_db_config.database, '.sqlite3')
      def init = Apartment.excluded_models.each { |name| name.constantize.establish_connection(:production) }
      def switch!(name) = ActiveRecord::Base.establish_connection(adapter: 'sqlite3', database: "#{name}.sqlite3")

      def switch(name)
        previous = current
        switch!(name)
        yield
      ensure
        switch!(previous)
      end
    end
  end
end
