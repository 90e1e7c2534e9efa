# Stands in for the gem Apartment. Each instance serves one tenant.
module Apartment
  module Tenant
    def self.current = ENV.fetch('TENANT')
    def self.switch!(name) = name == current || raise("There is no tenant #{name}.")
  end
end
