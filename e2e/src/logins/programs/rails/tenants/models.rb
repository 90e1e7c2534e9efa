# Each tenant has a user, an administrator and a clerk, all with the same ID and hash. The tenants share the operator.
require 'devise/orm/active_record'
Devise.stretches = 1
ActiveModel::SecurePassword.min_cost = true

class TenantRecord < ActiveRecord::Base
  self.abstract_class = true
  if HAS_SHARDS
    databases = { default: 'main', **TENANTS.index_by(&:to_sym) }.transform_values do |name|
      writing = { adapter: 'sqlite3', database: "#{Dir.pwd}/#{name}.sqlite3" }
      { writing:, reading: { **writing, replica: true } }
    end
    connects_to shards: databases
  end
end

class User < TenantRecord
  devise :database_authenticatable, :rememberable
end

class Admin < TenantRecord
  devise :database_authenticatable
end

class Clerk < TenantRecord
  has_secure_password
end

class Operator < ActiveRecord::Base
  devise :database_authenticatable
end

def in_tenant(name, role = :writing, &)
  return TenantRecord.connected_to(role:, shard: name.presence&.to_sym || :default, &) if HAS_SHARDS

  name.present? ? Apartment::Tenant.switch(name, &) : yield
end

unless HAS_SHARDS
  Apartment.tenant_names = TENANTS
  Apartment.excluded_models = ['Operator']
  Apartment::Tenant.init
end

digest = BCrypt::Password.create('secret', cost: 4).to_s
[nil, *TENANTS].product([User, Admin, Clerk, Operator]) do |tenant, model|
  FileUtils.touch("#{tenant}.sqlite3") if tenant
  in_tenant(tenant) do
    next if model.connection.table_exists?(model.table_name)

    model.connection.create_table(model.table_name) do |table|
      table.string :encrypted_password, :password_digest
      table.datetime :remember_created_at
    end
    model.reset_column_information
    model.create!(id: ENV.fetch('USER_ID'), encrypted_password: digest, password_digest: digest)
  end
end
